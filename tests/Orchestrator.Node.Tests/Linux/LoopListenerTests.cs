using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Linux;

// A child that another test starts has a copy of each socket until its exec, and would keep a closed port open.
[CollectionDefinition(nameof(LoopListenerTests), DisableParallelization = true)]
[Collection(nameof(LoopListenerTests))]
public sealed class LoopListenerTests : IDisposable
{
    private readonly BlockingCollection<LoopSocket> _accepted = [];
    private readonly List<IDisposable> _open = [];

    [Fact]
    public void Connections_are_spread_over_the_threads()
    {
        const int each = 16;
        var (listener, address) = Listen();
        Keep(new LoopListener(listener, (socket, _) => _accepted.Add(socket)));
        for (var i = 0; i < each * LoopSocket.Loops; i++)
            Connect(address);
        var loops = Enumerable.Range(0, each * LoopSocket.Loops).Select(_ => Accepted().Loop).CountBy(l => l).ToList();
        Assert.Equal(LoopSocket.Loops, loops.Count);
        // The numbers need not be equal, because the threads also serve the connections of parallel tests.
        Assert.All(loops, l => Assert.InRange(l.Value, each / 2, each * 2));
    }

    /// <summary>The old process for HTTP routes is such a waiter while a new one takes over its ports.</summary>
    [Fact]
    public async Task A_connection_is_accepted_although_another_waiter_was_woken_for_it()
    {
        const uint readableForOne = 1 | (1 << 28);
        var (listener, address) = Listen();
        using var other = new SafeFileHandle(epoll_create1(0), ownsHandle: true);
        Assert.Equal(0, epoll_ctl(other, 1, listener.SafeHandle, [readableForOne, 0, 0]));
        var thread = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var woken = Task.Factory.StartNew(() =>
        {
            thread.SetResult($"/proc/{new FileInfo("/proc/thread-self").LinkTarget}/syscall");
            return epoll_wait(other, new uint[3], 1, 60_000);
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        var call = await thread.Task;
        await Wait.UntilAsync(() => File.ReadAllText(call).Split(' ')[0] is "232" or "281");
        Keep(new LoopListener(listener, (socket, _) => _accepted.Add(socket)));

        Connect(address);

        Assert.NotNull(Accepted());
        Connect(address);
        await woken;
    }

    [Fact]
    public async Task A_connection_tells_its_address_and_stays_when_the_port_closes()
    {
        var (listener, address) = Listen();
        var addresses = new BlockingCollection<IPAddress?>();
        var server = new LoopListener(listener, (socket, from) =>
        {
            addresses.Add(from);
            _accepted.Add(socket);
        });
        var client = Connect(address);
        var accepted = Accepted();
        server.Dispose();
        Assert.Equal(IPAddress.Loopback, addresses.Take(TestContext.Current.CancellationToken));
        Assert.Throws<SocketException>(() => Connect(address));
        Assert.True(await accepted.WriteAsync("hello"u8.ToArray()));
        Assert.Equal(5, await client.ReceiveAsync(new byte[10], TestContext.Current.CancellationToken));
    }

    [Fact]
    public void Another_process_with_the_same_port_gets_all_connections_after_the_end()
    {
        var (listener, address) = Listen();
        // A copy of the descriptor represents the socket of another process that listens on the same port.
        var copy = new Socket(new SafeSocketHandle(FileDescriptors.Copy((int)listener.Handle, closeOnExec: false), true));
        new LoopListener(listener, (socket, _) => socket.Dispose()).Dispose();
        Keep(new LoopListener(copy, (socket, _) => _accepted.Add(socket)));
        for (var i = 0; i < 20; i++)
        {
            Connect(address);
            Accepted();
        }
    }

    [Theory]
    [InlineData(10, false), InlineData(16 << 20, false), InlineData(10, true)]
    public async Task A_batched_write_sends_all_data_unless_its_socket_is_closed_first(int size, bool isClosed)
    {
        var (listener, address) = Listen();
        Keep(new LoopListener(listener, (socket, _) => _accepted.Add(socket)));
        var (data, received) = (new byte[size], new MemoryStream());
        new Random(1).NextBytes(data);
        await using var client = new NetworkStream(Connect(address));
        var answering = AnswerInBatchAsync(Accepted(), data, isClosed);

        client.WriteByte(1);
        await client.CopyToAsync(received, TestContext.Current.CancellationToken);

        var isSent = await answering;
        // The answer ends on a thread that waits for sockets. The next test would continue there, and block it.
        await Task.Yield();
        Assert.Equal(!isClosed, isSent);
        Assert.True(received.ToArray().AsSpan().SequenceEqual(isClosed ? [] : data));
    }

    public void Dispose()
    {
        foreach (var one in _open)
            one.Dispose();
        _accepted.Dispose();
    }

    private static async Task<bool> AnswerInBatchAsync(LoopSocket socket, byte[] data, bool isClosed)
    {
        using var closing = socket;
        await socket.ReadAsync(new byte[2]).ConfigureAwait(false);
        socket.BatchNextWrite();
        var writing = socket.WriteAsync(data);
        Assert.False(writing.IsCompleted);
        if (isClosed)
            socket.Dispose();
        return await writing;
    }

    private static (Socket Socket, EndPoint Address) Listen()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        socket.Listen(512);
        return (socket, socket.LocalEndPoint!);
    }

    private Socket Connect(EndPoint address)
    {
        var socket = Keep(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
        socket.Connect(address);
        return socket;
    }

    private LoopSocket Accepted()
    {
        Assert.True(_accepted.TryTake(out var socket, TimeSpan.FromSeconds(10)));
        return Keep(socket);
    }

    private T Keep<T>(T one) where T : IDisposable
    {
        _open.Add(one);
        return one;
    }

    [DllImport("libc")]
    private static extern int epoll_create1(int flags);

    [DllImport("libc")]
    private static extern int epoll_ctl(SafeHandle epoll, int operation, SafeHandle socket, uint[] wanted);

    [DllImport("libc")]
    private static extern int epoll_wait(SafeHandle epoll, uint[] events, int count, int timeoutMs);
}
