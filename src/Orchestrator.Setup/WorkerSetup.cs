using System.Net.Sockets;
using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Setup;

/// <summary>Makes this machine a worker of a cluster.</summary>
internal sealed class WorkerSetup(DaemonUnit agent, IReadOnlyList<string> servers)
{
    public const string OutboundOnly = "--outbound-only";

    /// <summary>Gets a certificate, unless the cluster accepts the one that the machine has.</summary>
    public async Task JoinAsync(JoinToken token, CancellationToken cancellation)
    {
        var former = agent.LoadCredentials();
        if (former is not null && await IsAcceptedAsync(former, cancellation))
            return;
        var joined = await Joiner.JoinAsync(servers, token, agent.Hostname, cancellation, former);
        await agent.StopAsync();
        joined.Credentials.Save(agent.IdentityDirectory);
    }

    /// <summary>Notes how other machines reach this one. An agent that runs otherwise is stopped, and its containers
    /// go on. Without a wish, its flags stay.</summary>
    public async Task SetReachAsync(string advertise, bool isOutboundOnly)
    {
        var wanted = (Address: advertise.Length > 0 ? advertise : null, isOutboundOnly);
        if (wanted == (null, false) || wanted == (agent.Flag("--advertise"), agent.HasSwitch(OutboundOnly)))
            return;
        await agent.StopAsync();
        agent.SetFlag("--advertise", wanted.Address);
        agent.SetSwitch(OutboundOnly, isOutboundOnly);
    }

    /// <returns>The id of the node.</returns>
    public async Task<string> StartAsync(CancellationToken cancellation)
    {
        // The agent saves the servers itself. The flag would later make it try addresses of servers that are gone.
        var before = agent.Flag("--join");
        agent.SetFlag("--join", string.Join(',', servers));
        await agent.StartAsync(IsUp, cancellation);
        agent.SetFlag("--join", before);
        return agent.LoadCredentials()!.Id;
    }

    // The agent opens its socket after everything else that can fail at its start.
    private bool IsUp()
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            var directory = agent.Flag("--run-dir") ?? "/run/orchestrator";
            socket.Connect(new UnixDomainSocketEndPoint(Path.Combine(directory, "engine.sock")));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    // Any call of agents shows whether the servers accept the certificate, and this one changes nothing.
    private async Task<bool> IsAcceptedAsync(Credentials credentials, CancellationToken cancellation)
    {
        using var channel = new ServerChannel(servers, credentials);
        try
        {
            await new Dispatcher.DispatcherClient(channel).GetChallengeAsync(new(), cancellationToken: cancellation);
            return true;
        }
        catch (RpcException e) when (!ServerChannel.IsServersFault(e))
        {
            return e.StatusCode != StatusCode.Unauthenticated;
        }
    }
}
