using System.Net;
using System.Net.Sockets;
using Orchestrator.Linux;

namespace Orchestrator.Local.Health;

/// <summary>The address at which a container is probed. A container without a network is probed at its loopback
/// address, from inside its namespace.</summary>
/// <param name="Address">The IP address.</param>
/// <param name="NetnsPath">The network namespace from which the probe connects, or null for the machine's own.</param>
internal sealed record ProbeTarget(IPAddress Address, string? NetnsPath = null)
{
    /// <exception cref="SocketException">The connection was refused, or there is no route.</exception>
    public async Task<Socket> ConnectAsync(int port, CancellationToken cancellationToken)
    {
        var socket = await OpenAsync();
        try
        {
            socket.NoDelay = true;
            await socket.ConnectAsync(new IPEndPoint(Address, port), cancellationToken);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    // A socket belongs to the network namespace of the thread that creates it, even if another thread uses it later. So
    // only its creation must run inside the container's namespace.
    private async Task<Socket> OpenAsync()
    {
        if (NetnsPath is null)
            return Open();
        using var inside = new NetnsThread(NetnsPath);
        return await inside.RunAsync(Open);
    }

    private static Socket Open() => new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
}
