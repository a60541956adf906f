using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Linux;

/// <summary>A descriptor, such as a socket, for which an <see cref="EventLoop"/> waits. Its methods run on the loop's
/// thread.</summary>
public abstract class EventSource
{
    internal long Key { get; set; }

    internal PollEvents Wanted { get; set; }

    /// <summary>The watched descriptor.</summary>
    public abstract int Descriptor { get; }

    public abstract void Ready(PollEvents events);
}

/// <summary>Watches many descriptors on one thread by epoll. Waiting allocates no memory.</summary>
public sealed unsafe class EventLoop : IDisposable
{
    private const int CloseOnExec = 0x80000, BatchMax = 64, Add = 1, Delete = 2, Modify = 3;

    // Identify sources by these keys and not by descriptor numbers, because the kernel reuses the numbers. A late event
    // for a closed descriptor could otherwise reach the wrong source.
    private readonly Dictionary<long, EventSource> _sources = [];
    private readonly SafeFileHandle _epoll = new(Libc.Check(Libc.epoll_create1(CloseOnExec), "epoll_create1"), true);
    private long _lastKey;

    /// <summary>
    /// Sets the events for which a source is watched. <see cref="PollEvents.None"/> ends the watching, which must
    /// happen before the descriptor is closed.
    /// </summary>
    public void Watch(EventSource source, PollEvents events)
    {
        if (events == source.Wanted)
            return;
        var operation = events == PollEvents.None ? Delete : source.Wanted == PollEvents.None ? Add : Modify;
        if (operation == Add)
            _sources.Add(source.Key = ++_lastKey, source);
        var interest = stackalloc byte[EpollEvent.Size];
        *(uint*)interest = (uint)events;
        *(long*)(interest + EpollEvent.Data) = source.Key;
        Libc.Check(Libc.epoll_ctl(_epoll.Number(), operation, source.Descriptor, interest), "epoll_ctl");
        if (operation == Delete)
            _sources.Remove(source.Key);
        source.Wanted = events;
    }

    /// <summary>
    /// Waits for events and calls their sources. Returns false after the timeout. A negative timeout means no limit.
    /// </summary>
    public bool RunOnce(int timeoutMs)
    {
        var events = stackalloc byte[BatchMax * EpollEvent.Size];
        var count = Libc.epoll_wait(_epoll.Number(), events, BatchMax, timeoutMs);
        if (count < 0 && Libc.Error("epoll_wait") is { Errno: not Errno.EINTR } error)
            throw error;
        for (var i = 0; i < count; i++)
        {
            if (_sources.TryGetValue(*(long*)(events + i * EpollEvent.Size + EpollEvent.Data), out var source))
                source.Ready((PollEvents)(*(uint*)(events + i * EpollEvent.Size)));
        }
        return count > 0;
    }

    public void Dispose() => _epoll.Dispose();
}
