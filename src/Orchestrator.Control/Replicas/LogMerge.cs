using System.Threading.Channels;
using Orchestrator.Model;

namespace Orchestrator.Control.Replicas;

internal static class LogMerge
{
    private static readonly TimeSpan s_window = TimeSpan.FromMilliseconds(50);
    private const int WindowLinesMax = 4096;

    /// <summary>
    /// Merges live logs from many sources. Lines that arrive within a short time are sorted by their time, so the order
    /// is nearly right without much delay.
    /// </summary>
    public static async IAsyncEnumerable<IReadOnlyList<LogLine>> WindowsAsync(
        ChannelReader<LogLine> lines, [System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellation)
    {
        while (await lines.WaitToReadAsync(cancellation))
        {
            await Task.Delay(s_window, cancellation);
            var window = new List<LogLine>();
            while (window.Count < WindowLinesMax && lines.TryRead(out var line))
                window.Add(line);
            // The sort is stable, so that lines of one source with equal times keep their order.
            yield return [.. window.OrderBy(line => line.TimeNs)];
        }
    }
}
