namespace Orchestrator.Linux;

/// <summary>
/// Threads that wait for sockets by epoll, one for each processor core. Code that awaits data of a socket continues on
/// the thread that watches the socket. The kernel reports a socket only when its state changes (edge-triggered), which
/// avoids unnecessary reads.
/// </summary>
internal sealed unsafe class SocketLoop
{
    private const int CloseOnExec = 0x80000, BatchMax = 128, Add = 1, Delete = 2;
    private const uint Readable = 1, Writable = 4, Failed = 8, Ended = 0x10, PeerEnded = 0x2000;
    private const uint ForOne = 1u << 28, OnChange = 1u << 31, OfSockets = Readable | Writable | PeerEnded | OnChange;

    private static readonly Lock s_changing = new();
    // The watched sockets by descriptor number. The kernel reuses these numbers, so a late event may reach the next
    // socket with the same number. That only causes an unnecessary read.
    private static volatile LoopSource?[] s_sockets = new LoopSource?[1024];
    private static int s_next;

    private static readonly SocketLoop[] s_all =
        [.. Enumerable.Range(0, Environment.ProcessorCount).Select(number => new SocketLoop(number))];

    [ThreadStatic]
    private static SocketLoop? t_current;

    private List<Action> _later = [], _now = [];

    private readonly int _epoll = Libc.Check(Libc.epoll_create1(CloseOnExec), "epoll_create1");

    private readonly int _number;
    private readonly List<BatchedWrite> _writes = [];
    private int _accepted;
    private bool _isBatching;

    private SocketLoop(int number)
    {
        _number = number;
        new Thread(Run) { IsBackground = true, Name = "sockets" }.Start();
    }

    public static int Count => s_all.Length;

    /// <summary>True if the current thread is one of the threads that wait for sockets.</summary>
    public static bool IsCurrent => t_current is not null;

    /// <summary>The number of the loop that runs on the current thread; 0 on other threads.</summary>
    public static int Current => t_current?._number ?? 0;

    /// <summary>
    /// Watches a socket until its descriptor is closed. By default, the loop of the current thread watches it. An
    /// accepted connection gets another loop if that one has clearly fewer of them, so that the work is distributed.
    /// </summary>
    /// <returns>The number of the loop that watches the socket.</returns>
    public static int Watch(LoopSocket socket, int descriptor, bool isAccepted)
    {
        Register(socket, descriptor);
        var own = t_current ?? s_all[(uint)Interlocked.Increment(ref s_next) % s_all.Length];
        var loop = isAccepted ? LessBusy(own) : own;
        if (isAccepted)
            Interlocked.Increment(ref loop._accepted);
        loop.Control(Add, descriptor, OfSockets);
        return loop._number;
    }

    /// <summary>
    /// Moves the socket to the loop of the current thread. If the thread runs no loop, nothing changes.
    /// </summary>
    /// <returns>The number of the loop that now watches the socket.</returns>
    public static int Move(LoopSocket socket, int descriptor)
    {
        if (t_current is not { } own || own._number == socket.Loop)
            return socket.Loop;
        s_all[socket.Loop].Control(Delete, descriptor, 0);
        own.Control(Add, descriptor, OfSockets);
        return own._number;
    }

    /// <summary>
    /// Stops watching a socket. This must be called before the descriptor is closed, because the kernel then uses its
    /// number for other files.
    /// </summary>
    public static void Forget(LoopSocket socket, int descriptor, bool isAccepted)
    {
        if (isAccepted)
            Interlocked.Decrement(ref s_all[socket.Loop]._accepted);
        Drop(socket, descriptor);
    }

    /// <summary>
    /// Watches a listening socket on all loops. While there are connections to accept, the kernel wakes a loop that is
    /// idle.
    /// </summary>
    public static void WatchEverywhere(LoopListener listener, int descriptor)
    {
        Register(listener, descriptor);
        foreach (var loop in s_all)
            loop.Control(Add, descriptor, Readable | ForOne);
    }

    /// <summary>
    /// Stops watching a listening socket. This must be called before the descriptor is closed. Another process may have
    /// the same socket open, and the kernel would then continue to report events.
    /// </summary>
    public static void ForgetEverywhere(LoopListener listener, int descriptor)
    {
        foreach (var loop in s_all)
            loop.Control(Delete, descriptor, 0);
        Drop(listener, descriptor);
    }

    /// <summary>
    /// Runs an action after the current loop has handled all events that it has received. For example, all answers to
    /// these events can then be sent by one system call. On other threads, the action runs at once.
    /// </summary>
    public static void Later(Action action)
    {
        if (t_current is { } current)
            current._later.Add(action);
        else
            action();
    }

    /// <summary>Returns false unless the current thread is a loop that handles events now.</summary>
    public static bool TryBatch(BatchedWrite write)
    {
        if (t_current is not { _isBatching: true } current)
            return false;
        current._writes.Add(write);
        return true;
    }

    private static void Register(LoopSource source, int descriptor)
    {
        lock (s_changing)
        {
            if (descriptor >= s_sockets.Length)
            {
                var larger = new LoopSource?[descriptor * 2];
                s_sockets.CopyTo(larger, 0);
                s_sockets = larger;
            }
            s_sockets[descriptor] = source;
        }
    }

    private static void Drop(LoopSource source, int descriptor)
    {
        lock (s_changing)
            if (s_sockets[descriptor] == source)
                s_sockets[descriptor] = null;
    }

    // Selects another loop only if it has clearly fewer connections, because moving work to another thread takes time
    // too.
    private static SocketLoop LessBusy(SocketLoop own)
    {
        var least = own;
        foreach (var loop in s_all)
            if (Volatile.Read(ref loop._accepted) < Volatile.Read(ref least._accepted))
                least = loop;
        return own._accepted - least._accepted > least._accepted / 8 ? least : own;
    }

    private void Control(int operation, int descriptor, uint events)
    {
        var interest = stackalloc byte[EpollEvent.Size];
        *(uint*)interest = events;
        *(long*)(interest + EpollEvent.Data) = descriptor;
        Libc.Check(Libc.epoll_ctl(_epoll, operation, descriptor, interest), "epoll_ctl");
    }

    private void SendBatch()
    {
        _isBatching = false;
        foreach (var write in _writes)
            write.Send();
        foreach (var write in _writes)
            write.Finish();
        _writes.Clear();
    }

    private void Run()
    {
        t_current = this;
        var events = stackalloc byte[BatchMax * EpollEvent.Size];
        while (true)
        {
            var count = Libc.epoll_wait(_epoll, events, BatchMax, _later.Count > 0 ? 0 : -1);
            _isBatching = true;
            for (var i = 0; i < count; i++)
            {
                var what = *(uint*)(events + (i * EpollEvent.Size));
                var socket = s_sockets[(int)*(long*)(events + (i * EpollEvent.Size) + EpollEvent.Data)];
                socket?.Notice(
                    isReadable: (what & (Readable | Failed | Ended | PeerEnded)) != 0,
                    isWritable: (what & (Writable | Failed | Ended)) != 0,
                    hasEnded: (what & (Failed | Ended | PeerEnded)) != 0);
            }
            SendBatch();
            // An action may add further actions. These run only after the next events. Otherwise a large transfer could
            // add actions without end, and other sockets would wait.
            (_now, _later) = (_later, _now);
            foreach (var action in _now)
                action();
            _now.Clear();
        }
    }
}
