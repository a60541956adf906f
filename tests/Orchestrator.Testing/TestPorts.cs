using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Orchestrator.Testing;

/// <summary>Chooses ports for servers whose addresses must be known before they listen, or that restart.</summary>
public static class TestPorts
{
    // The range lies below the ports that the kernel assigns, so no other socket gets a port of a stopped server.
    private const int First = 12_000, Count = 20_000;

    // The ports are taken in turn, because a free port may already belong to a server that does not listen yet.
    private static int s_last = Random.Shared.Next(Count);

    /// <summary>Returns a free port on loopback that no recent call in this process has returned.</summary>
    public static int Next()
    {
        while (true)
        {
            var port = First + Interlocked.Increment(ref s_last) % Count;
            if (IsFree(port))
                return port;
        }
    }

    public static bool IsListening(int port) =>
        IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(listener => listener.Port == port);

    private static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            return false;
        }
    }
}
