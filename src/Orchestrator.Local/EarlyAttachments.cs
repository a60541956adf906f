using System.Collections.Concurrent;
using Orchestrator.Engine.Containers;

namespace Orchestrator.Local;

/// <summary>Holds the clients that have attached before a container starts, so that they miss no output.</summary>
internal sealed class EarlyAttachments(ContainerEngine engine)
{
    private readonly ConcurrentDictionary<TaskCompletionSource<AttachSession?>, Waiter> _waiting = [];
    private readonly List<(TaskCompletionSource<AttachSession?> Client, AttachSession Session)> _attached = [];

    /// <summary>Returns null if the start fails or the container is removed.</summary>
    public async Task<AttachSession?> AwaitStartAsync(
        bool withInput, Func<bool> hasLeft, CancellationToken cancellation)
    {
        var client = new TaskCompletionSource<AttachSession?>(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting[client] = new Waiter(withInput, hasLeft);
        await using var leaving = cancellation.Register(() => client.TrySetResult(null));
        var session = await client.Task;
        _waiting.TryRemove(client, out _);
        return session;
    }

    public async Task AttachAsync(Container container)
    {
        // The input of a client that has left is at its end, which would close the input for all other clients.
        foreach (var (client, (withInput, _)) in _waiting.Where(waiter => !waiter.Value.HasLeft()))
            _attached.Add((client, await engine.AttachAsync(container, withInput, isLossless: true, default)));
    }

    public async Task ReleaseAsync(bool hasStarted)
    {
        foreach (var (client, session) in _attached)
            if (!hasStarted || !client.TrySetResult(session))
                await session.DisposeAsync();
        _attached.Clear();
        foreach (var client in _waiting.Keys)
            client.TrySetResult(null);
    }

    private sealed record Waiter(bool WithInput, Func<bool> HasLeft);
}
