using Orchestrator.Model;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>The node of the cluster that takes the data of a Docker host.</summary>
/// <param name="IsSameMachine">True if the node runs on that host, so that its directories stay in place.</param>
internal sealed record NodeMatch(string Node, bool IsSameMachine)
{
    /// <summary>Gives different machines different nodes if there are enough, because each may have other data under
    /// the same name.</summary>
    /// <param name="chosen">The nodes that the user has named for machines.</param>
    public static Dictionary<string, NodeMatch> Choose(
        IReadOnlyList<HostIdentity> machines, IReadOnlyList<Node> nodes, IReadOnlyDictionary<string, string> chosen)
    {
        var usable = nodes.Where(node => node is { Status: NodeStatus.NodeReady, Availability: Availability.Active })
            .OrderBy(node => node.Hostname, StringComparer.Ordinal).ToList();
        if (usable.Count == 0)
            throw new RefusedException("the cluster has no worker that is ready and active; `orc node add` adds one");
        var found = new Dictionary<string, Node>();
        foreach (var machine in machines)
            if (chosen.TryGetValue(machine.Name, out var name))
                found[machine.Name] = usable.Find(node => node.Hostname == name) ?? throw new RefusedException(
                    $"--node {machine.Name}={name}: the cluster has no such worker that is ready and active",
                    ExitCode.Usage);
            else if (usable.Find(machine.Runs) is { } own)
                found[machine.Name] = own;
        foreach (var machine in machines.Where(machine => !found.ContainsKey(machine.Name)))
            found[machine.Name] = usable.MinBy(node => found.Values.Count(taken => taken.Id == node.Id))!;
        return machines.ToDictionary(
            machine => machine.Name,
            machine => new NodeMatch(found[machine.Name].Hostname, machine.Runs(found[machine.Name])));
    }
}
