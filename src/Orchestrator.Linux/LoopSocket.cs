using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Threading.Tasks.Sources;

namespace Orchestrator.Linux;

/// <summary>
/// A connected stream socket for programs that copy much data between many sockets. It makes fewer system calls than
/// <see cref="Socket"/>. Code that awaits a read or write continues on the thread that waits for sockets, so it must
/// not block.
/// </summary>
public sealed class LoopSocket : LoopSource, IValueTaskSource<int>, IDisposable
{
    private const int DontWait = 0x40, NoSignal = 0x4000, Peek = 2;

    private readonly IDisposable _owner;
    private readonly SafeHandle _handle;
    private readonly bool _isAccepted;
    private Action<LoopSocket>? _accepted;
    private readonly int _descriptor;
    private readonly LoopSignal _writable = new();
    private ManualResetValueTaskSourceCore<int> _read;
    private Memory<byte> _memory;
    private int _isReadable = 1, _isWaiting, _isClosed;
    private volatile bool _hasEnded;
    private BatchedWrite? _batched;
    private bool _batchesNext;

    /// <param name="owner">The object that closes the socket. It is disposed together with this one.</param>
    /// <param name="handle">The handle of a non-blocking socket.</param>
    /// <param name="accepted">Is called once for a connection that this program has accepted, on the thread that waits
    /// for the socket. Null if this program opened the connection.</param>
    internal LoopSocket(IDisposable owner, SafeHandle handle, Action<LoopSocket>? accepted = null)
    {
        (_owner, _handle, _accepted, _isAccepted) = (owner, handle, accepted, accepted is not null);
        _descriptor = (int)_handle.DangerousGetHandle();
        Loop = SocketLoop.Watch(this, _descriptor, _isAccepted);
    }

    /// <summary>Takes over a non-blocking connection that another process has accepted.</summary>
    /// <param name="handle">The connection.</param>
    /// <param name="accepted">Gets the socket on the thread that waits for it, and must dispose it.</param>
    public static void Adopt(SafeHandle handle, Action<LoopSocket> accepted) =>
        _ = new LoopSocket(handle, handle, accepted);

    /// <summary>The number of threads that wait for sockets.</summary>
    public static int Loops => SocketLoop.Count;

    /// <summary>
    /// The number of the current thread, from 0 to <see cref="Loops"/> - 1; 0 on threads that do not wait for sockets.
    /// </summary>
    public static int CurrentLoop => SocketLoop.Current;

    /// <summary>
    /// The number of the thread that waits for this socket. Work for the socket should continue there, so that it
    /// remains on one processor core.
    /// </summary>
    public int Loop { get; private set; }

    /// <summary>
    /// True if a read has found data or the end of the connection, and the caller has not taken the result yet.
    /// </summary>
    public bool HasRead => _read.GetStatus(_read.Version) != ValueTaskSourceStatus.Pending;

    /// <summary>True if the connection ended with an error.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>Is called when data has arrived for a read that had to wait.</summary>
    public Action? Arrived { get; set; }

    /// <summary>
    /// Runs an action after the current thread has handled all events that it has already received. Related data can
    /// then be sent together.
    /// </summary>
    public static void Later(Action action) => SocketLoop.Later(action);

    /// <summary>
    /// Runs an action later on the current thread, if this thread waits for sockets. Otherwise it uses the thread pool.
    /// In both cases, the action never runs inside the caller.
    /// </summary>
    public static void Continue(Action action)
    {
        if (SocketLoop.IsCurrent)
            SocketLoop.Later(action);
        else
            ThreadPool.UnsafeQueueUserWorkItem(static a => a(), action, preferLocal: false);
    }

    /// <summary>
    /// Connects to an address without blocking the thread. Before that, <paramref name="configure"/> can set options of
    /// the new socket.
    /// </summary>
    /// <exception cref="SocketException">The address refuses the connection, or does not answer in time.</exception>
    public static async Task<LoopSocket> ConnectAsync(IPEndPoint address, TimeSpan within, Action<Socket> configure)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            Blocking = false
        };
        LoopSocket? made = null;
        try
        {
            configure(socket);
            var isDone = Begin(socket, address);
            made = new LoopSocket(socket, socket.SafeHandle);
            if (!isDone)
                await made._writable.WaitAsync().AsTask().WaitAsync(within);
            var error = (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
            return error == 0 ? made : throw new SocketException(error);
        }
        catch (Exception e)
        {
            (made ?? (IDisposable)socket).Dispose();
            throw e is TimeoutException ? new SocketException((int)SocketError.TimedOut) : e;
        }
    }

    /// <summary>
    /// Makes the current thread wait for the events of this socket, so that no other thread must pass on the data. Does
    /// nothing on threads that do not wait for sockets.
    /// </summary>
    public void Move()
    {
        if (Loop == CurrentLoop)
            return;
        using var held = new HeldHandle(_handle);
        if (held.IsOpen)
            Loop = SocketLoop.Move(this, _descriptor);
    }

    /// <summary>
    /// Reads data. With an empty buffer, it only waits until there is data. Only one read may run at a time.
    /// </summary>
    /// <returns>The number of bytes; 0 after the end of the connection or an error, see
    /// <see cref="IsBroken"/>.</returns>
    public ValueTask<int> ReadAsync(Memory<byte> memory)
    {
        while (true)
        {
            if (TryRead(memory.Span, out var count))
                return new ValueTask<int>(count);
            _read.Reset();
            _memory = memory;
            Interlocked.Exchange(ref _isWaiting, 1);
            if (Volatile.Read(ref _isReadable) == 0 || Interlocked.Exchange(ref _isWaiting, 0) == 0)
                return new ValueTask<int>(this, _read.Version);
        }
    }

    /// <summary>Writes all data. Only one write may run at a time.</summary>
    /// <returns>False if the other side accepts no more data.</returns>
    public ValueTask<bool> WriteAsync(ReadOnlyMemory<byte> data)
    {
        var isBatched = _batchesNext && SocketLoop.TryBatch(_batched ??= new BatchedWrite(this));
        _batchesNext = false;
        return isBatched ? _batched!.Begin(data) : WriteNowAsync(data);
    }

    /// <summary>Lets the next write wait for those of other sockets, see <see cref="BatchedWrite"/>.</summary>
    public void BatchNextWrite() => _batchesNext = true;

    internal ValueTask<bool> WriteNowAsync(ReadOnlyMemory<byte> data)
    {
        var sent = Send(data.Span);
        return sent == data.Length ? new ValueTask<bool>(true) : FinishAsync(sent, data);
    }

    /// <summary>Ends one or both directions of the connection, if the socket is still open.</summary>
    public void Shutdown(SocketShutdown how)
    {
        using var held = new HeldHandle(_handle);
        if (held.IsOpen)
            _ = Libc.shutdown(_descriptor, (int)how);
    }

    /// <summary>True if the other side has ended the connection, even if there is unread data.</summary>
    public bool HasPeerEnded()
    {
        using var held = new HeldHandle(_handle);
        return held.IsOpen && SocketEnd.HasCome(_descriptor);
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _isClosed, 1) == 1)
            return;
        SocketLoop.Forget(this, _descriptor, _isAccepted);
        _owner.Dispose();
        // From now on, reads and writes report the end of the connection. Wake the callers that wait for them.
        Interlocked.Exchange(ref _isReadable, 1);
        if (!_writable.TrySetAhead() || Volatile.Read(ref _isWaiting) == 1)
            Continue(() => Notice(true, true, true));
    }

    int IValueTaskSource<int>.GetResult(short token) => _read.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _read.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _read.OnCompleted(continuation, state, token, flags);

    /// <summary>
    /// Calls the callback that the constructor got for an accepted connection. Further calls of this method do nothing.
    /// </summary>
    internal void Begin()
    {
        if (_accepted is not null)
            Interlocked.Exchange(ref _accepted, null)?.Invoke(this);
    }

    internal override void Notice(bool isReadable, bool isWritable, bool hasEnded)
    {
        Begin();
        _hasEnded |= hasEnded;
        if (isWritable)
            _writable.Set();
        if (!isReadable)
            return;
        Interlocked.Exchange(ref _isReadable, 1);
        while (Volatile.Read(ref _isReadable) == 1 && Interlocked.Exchange(ref _isWaiting, 0) == 1)
            if (TryRead(_memory.Span, out var count))
            {
                var arrived = Arrived;
                _read.SetResult(count);
                arrived?.Invoke();
                return;
            }
            else
                Interlocked.Exchange(ref _isWaiting, 1);
    }

    private static unsafe bool Begin(Socket socket, IPEndPoint address)
    {
        const int inProgress = 115;
        var name = address.Serialize();
        fixed (byte* bytes = name.Buffer.Span)
            if (Libc.connect((int)socket.SafeHandle.DangerousGetHandle(), bytes, (uint)name.Size) == 0)
                return true;
        return Marshal.GetLastSystemError() is var error && error == inProgress
            ? false : throw new SocketException(error == Errno.ECONNREFUSED
                ? (int)SocketError.ConnectionRefused : error);
    }

    /// <returns>False if the socket has no data now.</returns>
    private bool TryRead(Span<byte> memory, out int count)
    {
        count = 0;
        if (Interlocked.Exchange(ref _isReadable, 0) == 0)
            return false;
        count = Receive(memory);
        if (count == -Errno.EAGAIN)
            return false;
        // If the read filled the buffer, there may be more data. If the connection has ended, the next read must report
        // that, too. In both cases, the next read must not wait for an event, because the kernel reports each change
        // only once.
        if (count >= memory.Length || count <= 0 || _hasEnded)
            Volatile.Write(ref _isReadable, 1);
        IsBroken |= count < 0;
        count = memory.IsEmpty ? 0 : Math.Max(0, count);
        return true;
    }

    private unsafe int Receive(Span<byte> memory)
    {
        byte one;
        fixed (byte* bytes = memory)
            while (true)
            {
                var count = Call(memory.IsEmpty ? &one : bytes, memory.IsEmpty ? 1 : memory.Length, memory.IsEmpty
                    ? DontWait | Peek : DontWait, true);
                if (count != -Errno.EINTR)
                    return count;
            }
    }

    private unsafe int Send(ReadOnlySpan<byte> data)
    {
        var sent = 0;
        fixed (byte* bytes = data)
            while (sent < data.Length)
            {
                var count = Call(bytes + sent, data.Length - sent, DontWait | NoSignal, false);
                if (count < 0 && count != -Errno.EINTR)
                    return count == -Errno.EAGAIN ? sent : count;
                sent += Math.Max(0, count);
            }
        return sent;
    }

    /// <returns>The number of bytes, or the negative error number.</returns>
    private unsafe int Call(byte* bytes, int length, int flags, bool isRead)
    {
        using var held = new HeldHandle(_handle);
        if (!held.IsOpen)
            return -Errno.EBADF;
        var count = isRead ? Libc.recv(_descriptor, bytes, (nuint)length, flags)
            : Libc.send(_descriptor, bytes, (nuint)length, flags);
        return count < 0 ? -Marshal.GetLastSystemError() : (int)count;
    }

    private async ValueTask<bool> FinishAsync(int sent, ReadOnlyMemory<byte> data)
    {
        while (sent >= 0 && sent < data.Length)
        {
            data = data[sent..];
            await _writable.WaitAsync();
            sent = Send(data.Span);
        }
        return sent >= 0;
    }
}
