using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Linux;

/// <summary>
/// Accepts connections on the threads that wait for sockets, see <see cref="SocketLoop"/>. So the thread that accepts a
/// short connection can also serve it, without passing it to another thread.
/// </summary>
public sealed class LoopListener : LoopSource, IDisposable
{
    private const int NonBlocking = 0x800, CloseOnExec = 0x80000, AtOnce = 16;
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(10), s_look = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_handover = TimeSpan.FromSeconds(10), s_laterLook = TimeSpan.FromSeconds(1);

    private readonly long _began = Stopwatch.GetTimestamp();
    private readonly Socket _socket;
    private readonly int _descriptor;
    private readonly Action<LoopSocket, IPAddress?> _accepted;
    private readonly Lock _lock = new();
    private readonly Timer _looking;
    private int _accepting;
    private bool _isWatched, _isClosed;

    /// <param name="socket">A listening socket. From now on, only this object may use it. This object also closes
    /// it.</param>
    /// <param name="accepted">Is called with each connection. It must not block, because other sockets wait for the
    /// same thread.</param>
    public LoopListener(Socket socket, Action<LoopSocket, IPAddress?> accepted)
    {
        (_socket, _accepted, _descriptor) = (socket, accepted, (int)socket.SafeHandle.DangerousGetHandle());
        // Several threads may try to accept the same connection. Those that are too late must not block until the next
        // connection.
        socket.Blocking = false;
        Watch(isWatched: true);
        // The kernel wakes only one waiter for a connection. That may be another process with the same socket, which
        // ends without accepting it.
        _looking = new Timer(_ => Look(), null, s_look, s_look);
    }

    /// <summary>True while a thread accepts a connection and passes it to the callback.</summary>
    public bool IsAccepting => Volatile.Read(ref _accepting) > 0;

    public void Dispose()
    {
        lock (_lock)
            _isClosed = true;
        _looking.Dispose();
        Watch(isWatched: false);
        _socket.Dispose();
    }

    internal override void Notice(bool isReadable, bool isWritable, bool hasEnded)
    {
        for (var i = 0; i < AtOnce && TryAccept(); i++)
        {
            // The loop accepts only a few connections at a time. If there are more, the kernel reports the socket
            // again, maybe to a thread with less work.
        }
    }

    // The process that had the socket before stops accepting soon after this one has begun.
    private void Look()
    {
        Notice(isReadable: true, isWritable: false, hasEnded: false);
        if (Stopwatch.GetElapsedTime(_began) > s_handover)
            _looking.Change(Tick.Until(s_laterLook), s_laterLook);
    }

    private unsafe bool TryAccept()
    {
        const int size = 28;
        var bytes = stackalloc byte[size];
        var length = (uint)size;
        Interlocked.Increment(ref _accepting);
        var descriptor = Accept(bytes, &length);
        if (descriptor < 0)
        {
            Interlocked.Decrement(ref _accepting);
            // After the errors in this list, the next attempt may succeed at once. All others last for some time, for
            // example if no descriptor is free. So wait before the next attempt.
            if (-descriptor is not (Errno.EAGAIN or Errno.EINTR or Errno.ECONNABORTED or Errno.EBADF))
                _ = PauseAsync();
            return false;
        }
        var address = Read(new ReadOnlySpan<byte>(bytes, (int)length));
        var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        var connection = new LoopSocket(handle, handle, socket => Begin(socket, address));
        // Run the callback here only if this thread watches the connection. Any other thread runs it by itself, because
        // it gets an event at once: a new socket is writable.
        if (connection.Loop == LoopSocket.CurrentLoop)
            connection.Begin();
        return true;
    }

    private void Begin(LoopSocket socket, IPAddress? address)
    {
        _accepted(socket, address);
        Interlocked.Decrement(ref _accepting);
    }

    private unsafe int Accept(byte* address, uint* length)
    {
        using var held = new HeldHandle(_socket.SafeHandle);
        if (!held.IsOpen)
            return -Errno.EBADF;
        var descriptor = Libc.accept4(_descriptor, address, length, NonBlocking | CloseOnExec);
        return descriptor < 0 ? -Marshal.GetLastSystemError() : descriptor;
    }

    private static IPAddress? Read(ReadOnlySpan<byte> address)
    {
        const int v4 = 2, v6 = 10;
        return MemoryMarshal.Read<short>(address) switch
        {
            v4 => new IPAddress(address.Slice(4, 4)),
            v6 => new IPAddress(address.Slice(8, 16), MemoryMarshal.Read<uint>(address[24..])),
            _ => null,
        };
    }

    private async Task PauseAsync()
    {
        Watch(isWatched: false);
        await Task.Delay(s_pause);
        Watch(isWatched: true);
    }

    private void Watch(bool isWatched)
    {
        lock (_lock)
        {
            if (isWatched == _isWatched || (isWatched && _isClosed))
                return;
            _isWatched = isWatched;
            if (isWatched)
                SocketLoop.WatchEverywhere(this, _descriptor);
            else
                SocketLoop.ForgetEverywhere(this, _descriptor);
        }
    }
}
