using System.Net;
using System.Net.Sockets;
using Orchestrator.Outside;
using Xunit;

namespace Orchestrator.Tests.Outside;

public sealed class AddressRaceTests : IDisposable
{
    private static readonly IPAddress s_silent = IPAddress.Parse("127.0.0.2"), s_closed = IPAddress.Parse("127.0.0.3");
    private readonly List<Socket> _sockets = [];
    private readonly int _port;

    // The kernel drops the packets for a socket whose queue of connections is full.
    public AddressRaceTests()
    {
        _port = Listen(IPAddress.Loopback, port: 0, queue: 16);
        Listen(s_silent, _port, queue: 0);
        NewSocket().Connect(s_silent, _port);
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _sockets.ForEach(socket => socket.Dispose());

    [Fact]
    public async Task A_silent_or_closed_address_does_not_hide_one_that_answers()
    {
        using var socket = await AddressRace.ConnectAsync([s_silent, s_closed, IPAddress.Loopback], _port, Stop)
            .WaitAsync(Wait.Limit, Stop);

        Assert.Equal(new IPEndPoint(IPAddress.Loopback, _port), socket.RemoteEndPoint);
    }

    [Fact]
    public async Task A_silent_address_alone_is_tried_until_the_time_is_over()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(400));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => AddressRace.ConnectAsync([s_closed, s_silent], _port, limit.Token));
    }

    [Fact]
    public async Task A_closed_port_is_reported_as_such()
    {
        var failure = await Assert.ThrowsAsync<SocketException>(
            () => AddressRace.ConnectAsync([s_closed, IPAddress.IPv6Loopback], _port, Stop));

        Assert.Equal(SocketError.ConnectionRefused, failure.SocketErrorCode);
    }

    [Fact]
    public void The_two_families_take_turns() => Assert.Equal(
        "::1 10.0.0.1 ::2 10.0.0.2 ::3",
        string.Join(' ', AddressRace.Alternate("::1 ::2 ::3 10.0.0.1 10.0.0.2".Split(' ').Select(IPAddress.Parse))));

    private int Listen(IPAddress address, int port, int queue)
    {
        var socket = NewSocket();
        socket.Bind(new IPEndPoint(address, port));
        socket.Listen(queue);
        return ((IPEndPoint)socket.LocalEndPoint!).Port;
    }

    private Socket NewSocket()
    {
        _sockets.Add(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        return _sockets[^1];
    }
}
