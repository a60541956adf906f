using System.Net;
using System.Net.Sockets;

namespace Orchestrator.Http.Proxy;

/// <summary>Opens a TCP port on all addresses of the machine.</summary>
internal static class ListeningSocket
{
    private const int Backlog = 4096;

    /// <param name="port">The port's number; 0 for any free port.</param>
    /// <exception cref="SocketException">The port cannot be opened, for example because another program uses
    /// it.</exception>
    public static Socket Open(int port)
    {
        var socket = Socket.OSSupportsIPv6
            ? new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp) { DualMode = true }
            : new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // Set these options here, because accepted connections inherit them.
            socket.NoDelay = true;
            Connecting.KeepAlive(socket);
            socket.Bind(new IPEndPoint(Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : IPAddress.Any, port));
            socket.Listen(Backlog);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
