using System.Net;
using System.Net.Sockets;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.Doctor;

/// <summary>Checks that DNS works inside each container. It sends a query to the agent's DNS server from inside the
/// container, as the container's programs do.</summary>
/// <param name="dataDirectory">The agent's data directory, which has each container's resolv.conf.</param>
/// <param name="networks">Lists the containers that are on a network.</param>
/// <param name="nameOf">Returns the name of a container for its id.</param>
internal sealed class ContainerNames(string dataDirectory, NodeNetworks networks, Func<string, string> nameOf)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    // The query asks for a name that does not exist. The agent answers queries for names that begin with "tasks."
    // itself, and never forwards them to another name server.
    private static readonly byte[] s_question = DnsMessage.Query(0x6f72, "tasks.examination", DnsMessage.TypeA);

    /// <returns>The containers that get no answer.</returns>
    public async Task<IReadOnlyList<NamelessContainer>> FindNamelessAsync(CancellationToken cancellationToken)
    {
        var asked = await Task.WhenAll(networks.Attachments.Select(a => AskAsync(a, cancellationToken)));
        return [.. asked.OfType<NamelessContainer>()];
    }

    private async Task<NamelessContainer?> AskAsync(Attachment container, CancellationToken cancellationToken)
    {
        if (ServerOf(container) is not { } server)
            return null;
        using var patience = new TimeLimit(s_patience, cancellationToken);
        try
        {
            using var socket = await Task.Run(() => Open(container.NetnsPath), cancellationToken);
            await socket.ConnectAsync(server, 53, patience.Token);
            await socket.SendAsync(s_question, patience.Token);
            await socket.ReceiveAsync(new byte[512], patience.Token);
            return null;
        }
        catch (LinuxException)
        {
            // The container has ended since the check began.
            return null;
        }
        catch (Exception e) when (
            e is SocketException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return new NamelessContainer
            {
                Name = nameOf(container.ContainerId),
                Server = $"{server}",
                AsksGateway = server.Equals(container.Gateway),
            };
        }
    }

    private static Socket Open(string netnsPath) => Namespaces.InNetwork(
        netnsPath, () => new Socket(AddressFamily.InterNetwork, SocketType.Dgram, System.Net.Sockets.ProtocolType.Udp));

    // Returns the address of the agent's DNS server for the container. Returns null if the container uses name servers
    // that its user chose, because those are not checked.
    private IPAddress? ServerOf(Attachment container)
    {
        var path = Path.Combine(dataDirectory, "containers", container.ContainerId, "resolv.conf");
        if (!File.Exists(path))
            return null;
        var first = Upstreams.Parse(File.ReadLines(path)).FirstOrDefault();
        return new[] { container.DnsServer, container.Gateway }.Contains(first) ? first : null;
    }
}
