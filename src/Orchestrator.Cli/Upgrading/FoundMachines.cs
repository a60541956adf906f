using Orchestrator.Cli.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Upgrading;

namespace Orchestrator.Cli.Upgrading;

/// <summary>The machines that <c>orc upgrade</c> has found in the cluster.</summary>
/// <param name="Machines">The machines that answer, in the order of the upgrade.</param>
/// <param name="Obstacles">The reasons why servers cannot be upgraded. If there are any, the upgrade must not
/// begin.</param>
/// <param name="Skipped">The reasons why nodes are left out of the upgrade.</param>
/// <param name="Absent">The nodes that are left out.</param>
internal sealed record FoundMachines(
    IReadOnlyList<UpgradeMachine> Machines, IReadOnlyList<string> Obstacles, IReadOnlyList<string> Skipped,
    IReadOnlyList<Node> Absent)
{
    /// <summary>The format level of the cluster's data.</summary>
    public int Level { get; init; }

    public IEnumerable<string> Warnings =>
        Skipped.Select(reason => $"{reason}; it keeps its release. Run the command again when it is back");

    public bool AllRun(string version) => Obstacles.Count == 0 && Machines.All(machine => machine.Runs(version));

    /// <exception cref="RefusedException">The cluster or a machine is too old for this program.</exception>
    public static async Task<FoundMachines> FindAsync(
        Session session, UpgradeCalls calls, CancellationToken cancellation)
    {
        var info = await session.Api.GetClusterInfoAsync(new GetClusterInfoRequest(), cancellationToken: cancellation);
        var nodes = await session.Api.ListNodesAsync(new ListNodesRequest(), cancellationToken: cancellation);
        var servers = await Task.WhenAll(info.Servers.Select(s => calls.FindAsync(
            s.Id, s.Hostname, HostOf(s), s.Id == info.LeaderId ? UpgradeRole.Leader : UpgradeRole.Server,
            cancellation)));
        var agents = await Task.WhenAll(nodes.Nodes.Where(n => n.Status == NodeStatus.NodeReady).Select(n =>
            calls.FindAsync(n.Id, n.Hostname, n.Description?.Address ?? "", UpgradeRole.Agent, cancellation)));
        var answering = servers.Concat(agents).Where(m => m.Error.Length == 0).Select(m => m.Member);
        var down = nodes.Nodes.Where(n => n.Status != NodeStatus.NodeReady).Select(n =>
            $"{n.Hostname}: the node is down");
        var found = new FoundMachines(
            UpgradeOrder.Of(UpgradeMachine.Group(answering)), [.. Failed(servers)], [.. Failed(agents), .. down],
            [.. nodes.Nodes.ExceptBy(agents.Where(m => m.Error.Length == 0).Select(m => m.Member.Id), n => n.Id)])
        {
            Level = info.FormatLevel,
        };
        ClusterUpgrade.Refuse([.. UpgradeObstacles.OfOldReleases(found.Machines, found.Absent, found.Level)]);
        return found;
    }

    private static string HostOf(ServerMember server) =>
        server.ApiAddress[..Math.Max(server.ApiAddress.LastIndexOf(':'), 0)].Trim('[', ']');

    private static IEnumerable<string> Failed(IEnumerable<(UpgradeMember Member, string Error)> members) =>
        members.Where(m => m.Error.Length > 0).Select(m => $"{m.Member.Hostname}: {m.Error}");
}
