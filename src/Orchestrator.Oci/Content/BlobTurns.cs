using System.Collections.Concurrent;

namespace Orchestrator.Oci.Content;

/// <summary>Lets callers that need the same blob take turns, so that only the first one has to fetch it.</summary>
public sealed class BlobTurns
{
    private readonly ConcurrentDictionary<Digest, Task> _running = [];

    /// <summary>Runs the work when no other work for the blob runs. The work must not need a further turn.</summary>
    public async Task RunAsync(Digest blob, Func<Task> work, CancellationToken cancellation)
    {
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (!_running.TryAdd(blob, turn.Task))
            if (_running.TryGetValue(blob, out var earlier))
                await earlier.WaitAsync(cancellation);
        try
        {
            await work();
        }
        finally
        {
            _running.TryRemove(blob, out _);
            turn.SetResult();
        }
    }
}
