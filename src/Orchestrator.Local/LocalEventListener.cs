using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Local;

/// <summary>Collects events until it is disposed.</summary>
internal sealed class LocalEventListener(
    IReadOnlyList<LocalEvent> past, ChannelReader<LocalEvent> next, Action remove) : IDisposable
{
    /// <param name="untilNs">The time at which the events end, or 0 for no end.</param>
    /// <param name="cancellation">Stops reading.</param>
    public async IAsyncEnumerable<LocalEvent> ReadAsync(
        long untilNs, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var end = new TimeLimit(Timeout.InfiniteTimeSpan, cancellation);
        if (untilNs > 0)
            end.Restart(TimeSpan.FromMilliseconds(Math.Max(0, (untilNs - LocalEvents.NowNs) / 1_000_000)));
        foreach (var told in past.Where(IsBeforeEnd))
            yield return told;
        // Read the channel once more after the time limit, because events from before the limit may still wait in it.
        for (var isOpen = true; isOpen;)
        {
            isOpen = await IsThereMoreAsync(end.Token, cancellation);
            while (next.TryRead(out var told))
                if (IsBeforeEnd(told))
                    yield return told;
        }

        bool IsBeforeEnd(LocalEvent told) => untilNs == 0 || told.TimeNs <= untilNs;
    }

    public void Dispose() => remove();

    private async Task<bool> IsThereMoreAsync(CancellationToken end, CancellationToken cancellation)
    {
        try
        {
            return await next.WaitToReadAsync(end);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }
}
