using Orchestrator.Cli.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;

namespace Orchestrator.Cli.Setup;

/// <summary>Tries the paths between a new machine and the others, and says how to open those that are closed.</summary>
internal sealed class PathCheck(Session session, RemoteSetup remote, SetupResult machine, bool isServer)
{
    private const int TriesInTunnel = 4;

    private static readonly string[] s_subjects = ["vxlan", "wireguard", "nat", "mtu", "images", "ports"];
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(2);

    /// <returns>True if all paths work.</returns>
    public async Task<bool> RunAsync(CancellationToken cancellation)
    {
        var nodes = (await session.Api.ListNodesAsync(new(), cancellationToken: cancellation)).Nodes;
        var info = await session.Api.GetClusterInfoAsync(new(), cancellationToken: cancellation);
        var (servers, isInTunnel) = (info.Servers, info.Settings is { Wireguard: true });
        var node = nodes.FirstOrDefault(each => each.Id == machine.NodeId);
        var name = node?.Hostname ?? machine.Hostname;
        var server = servers.FirstOrDefault(each => each.Hostname == name);
        var findings = await FindSettledAsync(name, server?.ApiAddress, isInTunnel, cancellation);
        if (findings.Count == 0)
            return true;
        // In the tunnel, images cannot be copied whenever anything else is wrong.
        if (isInTunnel && findings.Exists(finding => finding.Subject != "images"))
            findings.RemoveAll(finding => finding.Subject == "images");
        foreach (var finding in findings)
            session.Error.WriteLine(Text.OneLine($"{finding.Machine}: {finding.Problem}; {finding.Remedy}"));
        if (findings.Exists(finding => finding.Subject == "nat") || findings.TrueForAll(each => each.Subject == "mtu")
            || (isInTunnel && node?.Description.WireguardKey.Length == 0))
            return false;
        var advice = new FirewallAdvice(name, node, isServer)
        {
            Addresses = [.. FirewallAdvice.AddressesOf(node), FirewallAdvice.HostOf(server?.ApiAddress ?? "")],
            OtherNodes = [.. nodes.Where(each => each != node)], IsInTunnel = isInTunnel,
            OtherServers = [.. servers.Where(each => each != server)],
        };
        foreach (var line in advice.Lines(await remote.FindFirewallAsync(cancellation)))
            session.Error.WriteLine(line);
        return false;
    }

    /// <summary>True if a finding is about a path from or to this machine.</summary>
    internal static bool Concerns(Finding finding, string hostname, string? serverAddress)
    {
        if (FirewallChecks.CutsOffContainers(finding))
            return finding.Machine == hostname;
        var words = finding.Problem.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries);
        return s_subjects.Contains(finding.Subject) && (finding.Machine == hostname || words.Contains(hostname)
            || (serverAddress is not null && words.Any(word => HostOf(word) == HostOf(serverAddress))));
    }

    private static string HostOf(string address) => address.Split(':')[0];

    // The other nodes may not have heard of the new one yet. WireGuard needs longer.
    private async Task<List<Finding>> FindSettledAsync(
        string hostname, string? serverAddress, bool isInTunnel, CancellationToken stop)
    {
        for (var tries = isInTunnel ? TriesInTunnel : 2; ; await Task.Delay(s_settling, session.Time, stop))
            if (await FindAsync(hostname, serverAddress, stop) is var findings && (findings.Count == 0 || --tries == 0))
                return findings;
    }

    private async Task<List<Finding>> FindAsync(string hostname, string? serverAddress, CancellationToken stop) =>
    [
        .. (await session.Api.ExamineAsync(new ExamineRequest(), cancellationToken: stop)).Findings
            .Where(finding => Concerns(finding, hostname, serverAddress)),
    ];
}
