using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Orchestrator.Model;

namespace Orchestrator.Control.Replicas;

internal static class LogMerge
{
    private static readonly TimeSpan s_window = TimeSpan.FromMilliseconds(50);
    private const int MaxWindowBatches = 512;

    /// <summary>
    /// Merges live logs from many sources. Lines that arrive within a short time are sorted by their time, so the order
    /// is nearly right without much delay.
    /// </summary>
    public static async IAsyncEnumerable<IReadOnlyList<LogLine>> WindowsAsync(
        ChannelReader<List<LogLine>> lines, [EnumeratorCancellation] CancellationToken cancellation)
    {
        while (await lines.WaitToReadAsync(cancellation))
        {
            await Task.Delay(s_window, cancellation);
            var window = new List<LogLine>();
            for (var count = 0; count < MaxWindowBatches && lines.TryRead(out var batch); count++)
                window.AddRange(batch);
            // The sort is stable, so that lines of one source with equal times keep their order.
            yield return [.. window.OrderBy(line => line.TimeNs)];
        }
    }
}
