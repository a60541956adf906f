using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Reconciling;

/// <summary>Checks the laws that hold after every change, and those that hold once the cluster has settled.</summary>
internal sealed class Laws
{
    private ClusterState _before = ClusterState.Empty;

    public void Check(ClusterState state)
    {
        foreach (var node in state.Nodes.Values)
            CheckNode(state, node);
        foreach (var replica in state.Replicas.Values)
            if (_before.Replicas.TryGetValue(replica.Id, out var before) && before != replica)
                CheckAdvance(before, replica);
        foreach (var service in state.Services.Keys)
            Assert.All(state.ReplicasOf(service).Slots.Values, slot => Assert.InRange(slot.All.Count(IsUp), 0, 2));
        CheckSecrets(state);
        _before = state;
    }

    /// <summary>The content of a secret exists exactly as long as a service, one of its kept versions or a live replica
    /// refers to it.</summary>
    private static void CheckSecrets(ClusterState state)
    {
        var specs = state.Services.Values.SelectMany(s => s.History.Select(v => v.Spec).Append(s.Spec))
            .Concat(state.Replicas.Values.Where(r => r.IsLive()).Select(r => r.Spec));
        Assert.Equal(specs.SelectMany(s => s.Container.Secrets).Select(m => m.Version).Distinct().Order(StringComparer.Ordinal), state.Secrets.Keys);
    }

    public static void CheckEnd(FakeCluster cluster)
    {
        var state = cluster.State;
        foreach (var service in state.Services.Values)
        {
            Assert.False(service.Removing);
            var live = state.ReplicasOf(service.Id).All.Where(r => r.IsLive()).ToList();
            Assert.True(
                service.Rollout.State == RolloutState.RolloutComplete || live.Exists(IsHomeless),
                $"{service}\n{string.Join('\n', state.ReplicasOf(service.Id).All.Select(r => $"{r.Slot} {r.SpecRevision} {r.Desired} {r.Observed} running {r.RunningMs} failures {r.FailuresInRow} {r.Message}"))}\n{cluster.NowMs} {cluster.WakeMs}");
            var asked = AskedSlots.Of(state, service);
            // An old replica stays as long as no node has room for its successor.
            var kept = live.Count(r => HasHomelessSuccessor(r, live));
            Assert.Equal(asked.Count + kept, live.Count);
            var homeless = live.RemoveAll(IsHomeless);
            var served = asked.Count - homeless + kept;
            Assert.All(live, r => Assert.Equal(ReplicaState.Running, r.State()));
            // If a replica finds no node, the update stops, so others may still have the old version.
            Assert.All(live, r => Assert.True(r.SpecRevision == service.SpecRevision || homeless > 0));
            Assert.All(live, r => Assert.True(asked.Contains(r.Slot)));
            Assert.Equal(served, live.Select(r => r.Slot).Distinct().Count());
            if (service.Spec.Mode == ServiceMode.Global)
                Assert.All(live, r => Assert.Equal(r.Slot, state.Nodes[r.NodeId].Number - 15));
            Assert.Equal(served, cluster.Running(service.Id));
        }
        Assert.Equal(state.Services.Keys.Sum(cluster.Running), cluster.Containers());
        Assert.All(state.Networks.Values, n => Assert.True(state.Stacks.ContainsKey(n.Stack)));
    }

    private static void CheckNode(ClusterState state, Node node)
    {
        var held = state.ReplicasOn(node.Id);
        var live = held.All.Values.Where(r => r.IsLive()).ToList();
        Assert.Equal(live.Count, held.Live);
        Assert.Equal(live.Sum(r => r.Spec.Reservations?.NanoCpus ?? 0), held.ReservedNanoCpus);
        Assert.Equal(live.Sum(r => r.Spec.Reservations?.MemoryBytes ?? 0), held.ReservedMemoryBytes);
        Assert.InRange(held.ReservedNanoCpus, 0, node.Description.NanoCpus);
        Assert.InRange(held.ReservedMemoryBytes, 0, node.Description.MemoryBytes);
    }

    private static void CheckAdvance(Replica before, Replica after)
    {
        Assert.True(before.NodeId.Length == 0 || before.NodeId == after.NodeId);
        Assert.True(before.Revision < after.Revision);
        // A replica that was given up returns with its node, in the state that was kept for it.
        if (before.LostAs is { } kept && after.IsLive())
        {
            Assert.Equal(kept, after.Observed);
            return;
        }
        Assert.True(after.State() >= before.State());
        Assert.True(before.IsLive() || before.Observed.Equals(after.Observed));
        Assert.True(before.Desired <= after.Desired);
    }

    private static bool HasHomelessSuccessor(Replica old, List<Replica> live) => old.State() == ReplicaState.Running
        && live.Exists(r => r.Slot == old.Slot && r.SpecRevision > old.SpecRevision && r.Preparation is not null && IsHomeless(r));

    private static bool IsHomeless(Replica replica) => replica.HasNoPlace();

    private static bool IsUp(Replica replica) => replica.IsLive() && replica.Desired == DesiredState.DesiredRunning;
}
