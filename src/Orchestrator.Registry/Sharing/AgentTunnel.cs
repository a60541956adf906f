using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orchestrator.Execution;
using Orchestrator.Oci.Sharing;

namespace Orchestrator.Registry.Sharing;


/// <summary>Connects another node to this node's agent. The two agents encrypt the connection themselves, so this
/// process can neither read nor change a volume.</summary>
internal sealed class AgentTunnel(string socketPath)
{
    public async Task RunAsync(HttpContext context)
    {
        if (context.Features.Get<IHttpUpgradeFeature>() is not { IsUpgradableRequest: true } upgrade)
        {
            context.Response.StatusCode = StatusCodes.Status426UpgradeRequired;
            return;
        }
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(socketPath), context.RequestAborted);
        context.Response.Headers.Upgrade = PeerPaths.TunnelProtocol;
        await using var agent = new NetworkStream(socket);
        var peer = await upgrade.UpgradeAsync();
        await StreamRelay.RunAsync(peer, agent, TimeSpan.Zero, context.RequestAborted);
    }
}
