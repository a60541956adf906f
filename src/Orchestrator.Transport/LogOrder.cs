using System.Runtime.CompilerServices;
using Orchestrator.Model;

namespace Orchestrator.Transport;

/// <summary>Merges logs that have an end into one that is ordered by time.</summary>
public static class LogOrder
{
    /// <param name="logs">Each one must be ordered already.</param>
    public static async IAsyncEnumerable<LogLine> MergeAsync(
        IReadOnlyList<IAsyncEnumerable<LogLine>> logs, [EnumeratorCancellation] CancellationToken stop)
    {
        var readers = logs.Select(log => log.GetAsyncEnumerator(stop)).ToList();
        var heads = new PriorityQueue<int, (long TimeNs, int Index)>();
        async ValueTask AdvanceAsync(int index)
        {
            if (await readers[index].MoveNextAsync())
                heads.Enqueue(index, (readers[index].Current.TimeNs, index));
        }
        try
        {
            for (var index = 0; index < readers.Count; index++)
                await AdvanceAsync(index);
            while (heads.TryDequeue(out var oldest, out _))
            {
                yield return readers[oldest].Current;
                await AdvanceAsync(oldest);
            }
        }
        finally
        {
            foreach (var reader in readers)
                await reader.DisposeAsync();
        }
    }
}
