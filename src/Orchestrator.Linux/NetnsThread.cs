using System.Collections.Concurrent;

namespace Orchestrator.Linux;

/// <summary>
/// Runs work on its own thread, which is in one network namespace. Sockets, netlink and nftables objects belong to the
/// namespace of the thread that makes them. A thread of the pool must never enter another namespace, because its next
/// task would run there.
/// </summary>
public sealed class NetnsThread : IDisposable
{
    private readonly BlockingCollection<Action> _work = [];
    private readonly Thread _thread;

    /// <param name="path">The file of the namespace to enter; null for the namespace of the calling thread.</param>
    public NetnsThread(string? path = null)
    {
        _thread = new Thread(Loop) { IsBackground = true, Name = "netns" };
        _thread.Start();
        if (path is not null)
            RunAsync(() => Enter(path)).GetAwaiter().GetResult();
    }

    public Task RunAsync(Action action) => RunAsync(() =>
    {
        action();
        return true;
    });

    public Task<T> RunAsync<T>(Func<T> action)
    {
        var done = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _work.Add(() => Complete(done, action));
        return done.Task;
    }

    public void Dispose()
    {
        _work.CompleteAdding();
        _thread.Join();
        _work.Dispose();
    }

    private static void Enter(string path)
    {
        using var ns = FileSystem.Open(path, OpenFlags.ReadOnly);
        Namespaces.Enter(ns, NamespaceKinds.Network);
    }

    private static void Complete<T>(TaskCompletionSource<T> done, Func<T> action)
    {
        try
        {
            done.SetResult(action());
        }
#pragma warning disable CA1031 // The exception is passed to the caller, who waits for the work.
        catch (Exception e)
#pragma warning restore CA1031
        {
            done.SetException(e);
        }
    }

    private void Loop()
    {
        foreach (var action in _work.GetConsumingEnumerable()) action();
    }
}
