using System.Runtime.CompilerServices;

namespace Orchestrator.Execution;

/// <summary>Gathers small items, because each message and each write costs far more than its bytes.</summary>
public static class Bursts
{
    /// <summary>The size for the pieces of bulk data. Arrays from 85,000 bytes on are large objects, which only a full
    /// garbage collection frees.</summary>
    public const int PieceBytes = 64 << 10;

    /// <summary>Returns the items that are ready together, up to about <see cref="PieceBytes"/>. No item waits for a
    /// later one.</summary>
    public static async IAsyncEnumerable<List<T>> GatherAsync<T>(
        IAsyncEnumerable<T> items, Func<T, int> bytesOf, [EnumeratorCancellation] CancellationToken stop)
    {
        using var left = CancellationTokenSource.CreateLinkedTokenSource(stop);
        await using var reader = items.GetAsyncEnumerator(left.Token);
        var next = reader.MoveNextAsync().AsTask();
        try
        {
            while (await next)
            {
                var (burst, bytes) = (new List<T>(), 0);
                do
                {
                    burst.Add(reader.Current);
                    bytes += bytesOf(reader.Current);
                    next = reader.MoveNextAsync().AsTask();
                }
                while (bytes < PieceBytes && next.IsCompletedSuccessfully && await next);
                yield return burst;
            }
        }
        finally
        {
            // An enumerator cannot be disposed while it waits.
            await left.CancelAsync();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
