using System.Text.RegularExpressions;
using Orchestrator.Model;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Commands;

/// <summary>Reads why services wait, and runs one of the commands that the message names.</summary>
internal static partial class Advice
{
    public static void Follow(SimulatedCluster cluster)
    {
        var state = cluster.Log.Newest;
        foreach (var node in state.Nodes.Values.Where(node => node.Availability == Availability.Drain))
            cluster.User.Ask(new DrainNode(node.Id, Availability.Active, null));
        if (cluster.Dice.Of(Waiting(state), _ => true) is { } service)
            Follow(cluster, service);
    }

    public static IEnumerable<Service> Waiting(ClusterState state) =>
        state.Services.Values.Where(s => !s.Removing && !state.ReplicasOf(s.Id).All.Any(r => r.IsServing()));

    /// <summary>Returns what <c>orc ps</c> shows for the newest replicas of the service.</summary>
    public static string MessageOf(ClusterState state, Service service) => string.Join(
        " | ", state.ReplicasOf(service.Id).All.OrderByDescending(replica => replica.CreatedRevision).Take(2)
            .Select(r => $"{HeldReplica.Explain(state, r, r.CreatedMs)} {r.Message} {r.Observed.Message}".Trim()));

    private static void Follow(SimulatedCluster cluster, Service service)
    {
        var message = MessageOf(cluster.Log.Newest, service);
        cluster.Trace.Write("u", $"reads that {service.Id} waits: {message}");
        if (cluster.Dice.Of(Command().Matches(message), _ => true) is not { } match)
            return;
        var (volume, nodeId) = (match.Groups["volume"].Value, match.Groups["node"].Value);
        var holderId = match.Groups["holder"].Value;
        IEnumerable<VolumeCommand> commands = match.Groups["verb"].Value switch
        {
            "keep" when HasFiles(cluster, volume, nodeId) => [new KeepCommand(volume, nodeId)],
            "keep" or "failover" when HasCopy(cluster, volume) => [new FailoverCommand(volume)],
            "move" when IsWhereRecorded(cluster, volume) => [new MoveCommand(volume, nodeId, holderId)],
            "move" => [new RestoreCommand(volume, "", holderId)],
            "restore" when nodeId.Length > 0 => [new RestoreCommand(volume, nodeId)],
            "rm --force" => [new RemoveCommand(volume, nodeId, force: true)],
            _ => Restores(cluster, service),
        };
        foreach (var command in commands)
            CommandCall.Start(cluster, command);
    }

    private static bool IsWhereRecorded(SimulatedCluster cluster, string name) =>
        cluster.Log.Newest.Volumes.GetValueOrDefault(name)?.Copies.Any(copy => !copy.LeftBehind
            && cluster.Machine(copy.NodeId)!.Pool.Files.GetValueOrDefault(name)?.Arrival == copy.Arrival) == true;

    // A command for missing files is refused, and the refusal names the other ways.
    private static bool HasFiles(SimulatedCluster cluster, string volume, string nodeId) =>
        cluster.Machine(nodeId)!.Pool.Files.ContainsKey(volume);

    // Nothing but a backup helps if the standby is lost, too.
    private static bool HasCopy(SimulatedCluster cluster, string volume) =>
        Model.Standbys.StandbyGroups.Find(cluster.Log.Newest, volume) is { } group
        && cluster.Log.Leader?.Work?.Standbys().Holders(group).Any() != false;

    private static IEnumerable<VolumeCommand> Restores(SimulatedCluster cluster, Service service)
    {
        var state = cluster.Log.Newest;
        var volumes = VolumeNames.Pinning(service.Stack, service.Spec, 1);
        var ready = state.Nodes.Values.Where(node => node.Status == NodeStatus.NodeReady)
            .OrderByDescending(node =>
                volumes.Any(name => state.Volumes.GetValueOrDefault(name)?.On(node.Id) is { LeftBehind: false }));
        return ready.Any() ? volumes.Select(name => Restore(state, service, name, [.. ready])) : [];
    }

    // A user restores the copy of the waiting service: in its place, or else on a node without another copy.
    private static RestoreCommand Restore(ClusterState state, Service service, string name, List<Node> ready)
    {
        var copies = state.Volumes.GetValueOrDefault(name)?.Copies.Where(copy => !copy.LeftBehind).ToList() ?? [];
        var message = MessageOf(state, service);
        var own = copies.Find(copy => message.Contains($"{name}@{copy.NodeId}", StringComparison.Ordinal))
            ?? copies.Find(copy => copy.IsOf(service.Id));
        var target = ready.Find(node => node.Id == own?.NodeId)
            ?? ready.Find(node => own is not null && !copies.Exists(copy => copy.NodeId == node.Id)) ?? ready[0];
        return new RestoreCommand(name, target.Id, own?.NodeId ?? "");
    }

    [GeneratedRegex(
        @"orc volume (?<verb>keep|failover|restore|move|rm --force) (?<volume>[\w.-]+)(( --node)? (?<node>n\d))?"
        + @"( --node (?<holder>n\d))?")]
    private static partial Regex Command();
}
