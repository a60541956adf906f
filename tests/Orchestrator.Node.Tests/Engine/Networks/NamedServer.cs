using System.Net;
using System.Net.Sockets;
using System.Text;
using Orchestrator.Linux;

namespace Orchestrator.Tests.Engine.Networks;

/// <summary>Answers every TCP connection and UDP packet in a network namespace with its name and the client's
/// address.</summary>
internal sealed class NamedServer : IDisposable
{
    private readonly Socket _tcp;
    private readonly Socket _udp;
    private readonly string _name;

    public NamedServer(string netns, string name, int port = 80)
    {
        _name = name;
        (_tcp, _udp) = Namespaces.InNetwork(netns, () => (
            new Socket(SocketType.Stream, ProtocolType.Tcp),
            new Socket(SocketType.Dgram, ProtocolType.Udp)));
        _tcp.Bind(new IPEndPoint(IPAddress.IPv6Any, port));
        _udp.Bind(new IPEndPoint(IPAddress.IPv6Any, port));
        _tcp.Listen();
        Start(AnswerTcp);
        Start(AnswerUdp);
    }

    public void Dispose()
    {
        _tcp.Dispose();
        _udp.Dispose();
    }

    private byte[] Answer(EndPoint? client)
    {
        var address = ((IPEndPoint)client!).Address;
        return Encoding.UTF8.GetBytes($"{_name} {(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address)}");
    }

    private void AnswerTcp()
    {
        while (true)
        {
            using var client = _tcp.Accept();
            client.Send(Answer(client.RemoteEndPoint));
        }
    }

    private void AnswerUdp()
    {
        var buffer = new byte[1500];
        while (true)
        {
            EndPoint client = new IPEndPoint(IPAddress.IPv6Any, 0);
            _udp.ReceiveFrom(buffer, ref client);
            _udp.SendTo(Answer(client), client);
        }
    }

    // Each socket gets its own thread. The thread pool may be busy with other tests for longer than the clients'
    // timeout.
    private static void Start(Action answer) => new Thread(() =>
    {
        try
        {
            answer();
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
        }
    })
    { IsBackground = true }.Start();
}

/// <summary>Connects to a <see cref="NamedServer"/> from a network namespace.</summary>
internal static class Client
{
    /// <summary>Returns the server's answer, or the name of the socket error.</summary>
    public static string Tcp(string netns, IPAddress address, int port)
    {
        using var socket = Namespaces.InNetwork(netns, () => new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp));
        socket.ReceiveTimeout = 2000;
        return Answer(socket, () => socket.ConnectAsync(address, port));
    }

    public static string Udp(string netns, IPAddress address, int port)
    {
        using var socket = UdpSocket(netns, address, port);
        return Udp(socket);
    }

    /// <summary>Returns a socket that keeps its local port, as that of a client that sends several packets.</summary>
    public static Socket UdpSocket(string netns, IPAddress address, int port)
    {
        var socket = Namespaces.InNetwork(netns, () => new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp));
        socket.ReceiveTimeout = 1000;
        socket.Connect(address, port);
        return socket;
    }

    public static string Udp(Socket socket) => Answer(socket, () =>
    {
        socket.Send("?"u8);
        return Task.CompletedTask;
    });

    private static string Answer(Socket socket, Func<Task> ask)
    {
        try
        {
            if (!ask().Wait(TimeSpan.FromSeconds(2)))
                return nameof(SocketError.TimedOut);
            var buffer = new byte[1500];
            return Encoding.UTF8.GetString(buffer, 0, socket.Receive(buffer));
        }
        catch (AggregateException e) when (e.InnerException is SocketException inner)
        {
            return inner.SocketErrorCode.ToString();
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.WouldBlock ? nameof(SocketError.TimedOut) : e.SocketErrorCode.ToString();
        }
    }
}
