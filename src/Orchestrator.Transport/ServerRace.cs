namespace Orchestrator.Transport;

/// <summary>Connects to the first server that answers. An attempt that takes long goes on while the next server is
/// tried, so a dead server costs little time, and a slow link gets enough.</summary>
internal static class ServerRace
{
    /// <param name="headStart">The time after which the next attempt begins beside the earlier ones.</param>
    /// <exception cref="NoServerException">All attempts have failed.</exception>
    public static async Task<(string Address, Stream Stream)> ConnectAsync(
        IReadOnlyList<string> addresses, Func<string, CancellationToken, Task<Stream>> connect,
        Func<string, TimeSpan> headStart, CancellationToken cancellation)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var attempts = new List<Task<Stream>>();
        Task<Stream>? winner = null;
        try
        {
            foreach (var address in addresses)
            {
                attempts.Add(connect(address, over.Token));
                var isLast = attempts.Count == addresses.Count;
                var turn = Task.Delay(isLast ? Timeout.InfiniteTimeSpan : headStart(address), over.Token);
                winner = await FindWinnerAsync(attempts, turn, isLast);
                if (winner is not null)
                    return (addresses[attempts.IndexOf(winner)], await winner);
                cancellation.ThrowIfCancellationRequested();
            }
            throw new NoServerException(attempts.Select(attempt => attempt.Exception!.InnerException!.Message));
        }
        finally
        {
            await over.CancelAsync();
            await Task.WhenAll(attempts.Where(attempt => attempt != winner).Select(CloseAsync));
        }
    }

    /// <returns>An attempt that has succeeded, or has an unexpected error. If null, the next may begin.</returns>
    private static async Task<Task<Stream>?> FindWinnerAsync(List<Task<Stream>> attempts, Task turn, bool isLast)
    {
        while (true)
        {
            var open = attempts.FindAll(attempt => attempt.Exception?.InnerException is not IOException);
            if (open.Find(attempt => attempt.IsCompleted) is { } ended)
                return ended;
            if (open.Count == 0 || turn.IsCompleted || (!isLast && !open.Contains(attempts[^1])))
                return null;
            await Task.WhenAny([.. open, turn]);
        }
    }

    private static async Task CloseAsync(Task<Stream> attempt)
    {
        await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (attempt.IsCompletedSuccessfully)
            await (await attempt).DisposeAsync();
    }
}
