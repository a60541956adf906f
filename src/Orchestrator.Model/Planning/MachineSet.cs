using Google.Protobuf.Collections;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Planning;

/// <summary>Machines that are lost together. A machine can have a node, a server, or both.</summary>
public sealed record MachineSet(IReadOnlyList<Node> Nodes, IReadOnlyList<ServerMember> Servers)
{
    public bool IsEmpty => Nodes.Count + Servers.Count == 0;

    public IEnumerable<string> Hostnames => Nodes.Select(node => node.Hostname)
        .Concat(Servers.Where(server => !Nodes.Any(node => LoneServer.ShareMachine(server, node)))
            .Select(server => server.Hostname))
        .Distinct().Order(StringComparer.Ordinal);

    /// <param name="name">A hostname, the id of a node, or a label such as "zone=a".</param>
    public static MachineSet Find(ClusterState state, string name)
    {
        var named = ServersOf(state).Where(server => server.Hostname == name).ToList();
        var nodes = state.Nodes.Values
            .Where(node => IsMeant(node, name) || named.Exists(server => LoneServer.ShareMachine(server, node)));
        return Of(state, [.. nodes]).With(new MachineSet([], named));
    }

    /// <summary>Lists each machine that is up by itself.</summary>
    public static IEnumerable<MachineSet> ListSingles(ClusterState state)
    {
        var workers = state.Nodes.Values.Where(node => node.Status != NodeStatus.NodeDown)
            .Select(node => Of(state, [node])).ToList();
        var others = ServersOf(state).Except(workers.SelectMany(worker => worker.Servers));
        return [.. workers, .. others.Select(server => new MachineSet([], [server]))];
    }

    public MachineSet With(MachineSet other) => new MachineSet(
        [.. Nodes.UnionBy(other.Nodes, node => node.Id)], [.. Servers.UnionBy(other.Servers, server => server.Id)]);

    private static MachineSet Of(ClusterState state, List<Node> nodes) => new MachineSet(
        nodes, [.. ServersOf(state).Where(server => nodes.Exists(node => LoneServer.ShareMachine(server, node)))]);

    private static RepeatedField<ServerMember> ServersOf(ClusterState state) => state.Cluster?.Servers ?? [];

    private static bool IsMeant(Node node, string name) => name.Split('=', 2) is [var key, var value]
        ? node.Labels.GetValueOrDefault(key) == value : node.Id == name || node.Hostname == name;
}
