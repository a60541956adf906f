namespace Orchestrator.Oci.Registry;

/// <summary>Downloads the rest of a blob over several connections at the same time, because many registries limit the
/// speed of one connection.</summary>
/// <param name="accept">Called for all ranges in order, with the end of the range.</param>
internal sealed class RangedDownload(
    RegistryConnection connection, RegistryPurpose purpose, long size, ArrivingBlobStream file, Action<long> accept)
{
    /// <summary>The smallest missing part of a blob for which several connections are used.</summary>
    public const long SizeMin = 2 * RangeSize;

    private const long RangeSize = 8 << 20;
    private const int ParallelMax = 4;

    /// <returns>False if one connection should download the rest, because the registry refuses ranges, or because the
    /// network often fails.</returns>
    public async Task<bool> TryRunAsync(CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var ranges = new Queue<(BlobRange Range, long End)>();
        var next = file.Position;
        try
        {
            while (true)
            {
                while (ranges.Count < ParallelMax && next < size)
                {
                    var end = Math.Min(next + RangeSize, size);
                    ranges.Enqueue((new BlobRange(connection, purpose, file, next, end, stop.Token), end));
                    next = end;
                }
                if (!ranges.TryPeek(out var first))
                    return true;
                if (!await first.Range.Completion)
                    return false;
                accept(first.End);
                ranges.Dequeue();
            }
        }
        catch (RegistryException e) when (e.IsTransient)
        {
            return false;
        }
        finally
        {
            await stop.CancelAsync();
            Task rest = Task.WhenAll(ranges.Select(r => r.Range.Completion));
            await rest.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
