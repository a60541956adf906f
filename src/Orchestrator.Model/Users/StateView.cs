using System.Collections.Immutable;
using Google.Protobuf.Collections;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Users;

/// <summary>Leaves stacks out of a state. Lists and lookups that work on the result cannot reveal them.</summary>
public static class StateView
{
    /// <returns>A state for reading. No change may be applied to it.</returns>
    public static ClusterState Of(ClusterState state, Func<string, bool> showsStack)
    {
        var services = Only(state.Services, service => showsStack(service.Stack));
        var replicas = services.Keys.SelectMany(id => state.ReplicasOf(id).All).ToList();
        var volumes = state.Volumes.Values.Where(volume => showsStack(volume.Stack));
        return new()
        {
            Revision = state.Revision,
            Term = state.Term,
            Cluster = Narrow(state.Cluster, [.. volumes.Select(volume => volume.Name)], showsStack),
            Stacks = Only(state.Stacks, stack => showsStack(stack.Name)),
            Renamed = state.Renamed.Except(state.Renamed.Where(name => !showsStack(name))),
            Services = services,
            Replicas = ClusterState.ById(replicas, replica => replica.Id),
            Networks = Only(state.Networks, network => showsStack(network.Stack)),
            Secrets = Only(state.Secrets, secret => showsStack(secret.Stack)),
            Volumes = ClusterState.ById(volumes.Select(volume => Narrow(volume, showsStack)), volume => volume.Name),
            Nodes = ClusterState.ById(state.Nodes.Values.Select(node => Narrow(node, showsStack)), node => node.Id),
            ByService = state.ByService.RemoveRange(state.ByService.Keys.Where(id => !services.ContainsKey(id))),
            ByNode = ClusterState.ById<NodeReplicas>().AddRange(replicas.Where(replica => replica.IsPlaced())
                .AggregateBy(replica => replica.NodeId, NodeReplicas.None, (all, replica) => all.Put(replica))),
        };
    }

    private static ImmutableSortedDictionary<string, T> Only<T>(
        ImmutableSortedDictionary<string, T> all, Func<T, bool> shows) =>
        all.Clear().AddRange(all.Where(entry => shows(entry.Value)));

    private static Cluster? Narrow(Cluster? cluster, HashSet<string> volumes, Func<string, bool> showsStack)
    {
        var copy = cluster?.Clone();
        Keep(copy?.VolumeSchedules ?? [], schedule => volumes.Contains(schedule.Volume));
        Keep(copy?.WaitingStacks ?? [], showsStack);
        return copy;
    }

    private static Volume Narrow(Volume volume, Func<string, bool> showsStack)
    {
        var narrow = volume.Clone();
        foreach (var copy in narrow.Copies)
            Keep(copy.Users, user => showsStack(ServiceIds.StackOf(user.ServiceId)));
        return narrow;
    }

    private static Node Narrow(Node node, Func<string, bool> showsStack)
    {
        if (node.StartFailures.Count + node.Unclaimed.Count == 0)
            return node;
        var copy = node.Clone();
        Keep(copy.StartFailures, failure => showsStack(ServiceIds.StackOf(failure.ServiceId)));
        Keep(copy.Unclaimed, found => showsStack(found.Stack));
        return copy;
    }

    private static void Keep<T>(RepeatedField<T> items, Func<T, bool> keeps)
    {
        var kept = items.Where(keeps).ToList();
        items.Clear();
        items.AddRange(kept);
    }
}
