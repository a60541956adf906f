using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;

namespace Orchestrator.Cli.Setup;

/// <summary>Lets a machine join. If that fails while a firewall is in the way, it prints the rules, because the check
/// of the paths needs a machine that has joined.</summary>
internal sealed class RemoteJoin(Session session, RemoteSetup remote, GetClusterInfoResponse cluster, bool isServer)
{
    public async Task<SetupResult> RunAsync(SetupRequest request, CancellationToken cancellation)
    {
        try
        {
            return await remote.RunAsync(request, cancellation);
        }
        catch (RefusedException e) when (e.ExitCode != ExitCode.Unreachable)
        {
            foreach (var line in await FindAdviceAsync(request, cancellation))
                session.Error.WriteLine(line);
            throw;
        }
    }

    private async Task<IEnumerable<string>> FindAdviceAsync(SetupRequest request, CancellationToken cancellation)
    {
        try
        {
            var firewall = await remote.FindFirewallAsync(cancellation);
            var (source, isOpen) = await remote.TryServerAsync(request.Servers[0], cancellation);
            // The other servers must also reach a new server before it can join.
            if (isOpen && !(isServer && firewall.Length > 0))
                return [];
            var nodes = await session.Api.ListNodesAsync(new ListNodesRequest(), cancellationToken: cancellation);
            var address = request.Advertise.Length > 0 ? request.Advertise : source;
            var machine = new NodeDescription { Address = address, OutboundOnly = request.OutboundOnly };
            var node = request.NoWorker ? null : new Node { Description = machine };
            return new FirewallAdvice(remote.Destination, node, isServer)
            {
                Addresses = request.OutboundOnly ? [] : [address], OtherNodes = nodes.Nodes,
                OtherServers = cluster.Servers,
                IsInTunnel = request.OutboundOnly || cluster.Settings is { Wireguard: true },
            }.Lines(firewall);
        }
        catch (Exception e) when (e is RefusedException or RpcException)
        {
            // This error must not hide that of the join.
            return [];
        }
    }
}
