using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Orchestrator.Linux;

/// <summary>
/// Reports when processes end, even if they are not children of this process. One thread waits for all of them by
/// epoll.
/// </summary>
public sealed unsafe class ProcessWatch : IDisposable
{
    private const int CloseOnExec = 0x80000, ControlAdd = 1, ControlDelete = 2, WakeKey = 0;

    // Identify processes by these keys and not by descriptor numbers, because the kernel reuses the numbers. A late
    // event for a closed descriptor could otherwise reach the wrong process.
    private readonly Dictionary<long, (SafeFileHandle PidFd, TaskCompletionSource End)> _watched = [];
    private readonly Lock _lock = new();
    private readonly int _epoll = Libc.Check(Libc.epoll_create1(CloseOnExec), "epoll_create1");
    private readonly int _wake = Libc.Check(Libc.eventfd(0, CloseOnExec), "eventfd");
    private readonly Thread _thread;
    private long _lastKey = WakeKey;

    public ProcessWatch()
    {
        Add(_wake, WakeKey);
        _thread = new Thread(Run, 256 * 1024) { IsBackground = true, Name = "process-watch" };
        _thread.Start();
    }

    /// <summary>
    /// Returns a task that completes when the process has ended. The caller must not close the descriptor, because this
    /// object closes it after that.
    /// </summary>
    public Task WhenEnded(SafeFileHandle pidFd)
    {
        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_lock)
        {
            _watched.Add(++_lastKey, (pidFd, end));
            Add((int)pidFd.DangerousGetHandle(), _lastKey);
        }
        return end.Task;
    }

    /// <summary>Stops watching. Tasks for processes that still run never complete.</summary>
    public void Dispose()
    {
        var one = 1L;
        _ = Libc.write(_wake, &one, sizeof(long));
        _thread.Join();
        foreach (var (pidFd, _) in _watched.Values)
            pidFd.Dispose();
        _ = Libc.close(_wake);
        _ = Libc.close(_epoll);
    }

    private void Run()
    {
        var events = stackalloc byte[64 * EpollEvent.Size];
        while (true)
        {
            var count = Libc.epoll_wait(_epoll, events, 64, -1);
            for (var i = 0; i < count; i++)
            {
                var key = *(long*)(events + i * EpollEvent.Size + EpollEvent.Data);
                if (key == WakeKey)
                    return;
                End(key);
            }
        }
    }

    private void End(long key)
    {
        (SafeFileHandle PidFd, TaskCompletionSource End) watched;
        lock (_lock)
        {
            if (!_watched.Remove(key, out watched))
                return;
            // Closing the descriptor is not enough to remove it from epoll. A child process between fork and exec may
            // still have a copy of it.
            var ignored = 0L;
            Libc.Check(Libc.epoll_ctl(_epoll, ControlDelete, (int)watched.PidFd.DangerousGetHandle(), &ignored), "epoll_ctl");
            watched.PidFd.Dispose();
        }
        watched.End.SetResult();
    }

    private void Add(int descriptor, long key)
    {
        var interest = stackalloc byte[EpollEvent.Size];
        *(uint*)interest = 1;
        *(long*)(interest + EpollEvent.Data) = key;
        Libc.Check(Libc.epoll_ctl(_epoll, ControlAdd, descriptor, interest), "epoll_ctl");
    }
}

internal static unsafe partial class Libc
{
    [DllImport(Name)] public static extern int epoll_create1(int flags);
    [DllImport(Name)] public static extern int epoll_ctl(int epoll, int operation, int descriptor, void* interest);
    [DllImport(Name)] public static extern int epoll_wait(int epoll, void* events, int count, int timeoutMs);
}
