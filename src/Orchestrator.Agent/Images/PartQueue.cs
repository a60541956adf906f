namespace Orchestrator.Agent.Images;

/// <summary>Gives the parts of a blob to the nodes that send them, the first part first. The class is
/// thread-safe.</summary>
internal sealed class PartQueue
{
    private static readonly TimeSpan s_slow = TimeSpan.FromSeconds(2), s_step = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();
    private readonly PriorityQueue<BlobPart, long> _waiting = new();
    private readonly List<TakenPart> _taken = [];
    private readonly TimeProvider _time;

    public PartQueue(IEnumerable<BlobPart> parts, TimeProvider time)
    {
        _time = time;
        foreach (var part in parts.Where(p => p.Next is not null))
            if (part.IsHere)
                _taken.Add(new TakenPart(part, long.MaxValue));
            else
                _waiting.Enqueue(part, part.Start);
        Here = [.. _taken];
    }

    /// <summary>The parts that this machine already has in other blobs, so that no node must send them.</summary>
    public IReadOnlyList<TakenPart> Here { get; }

    /// <summary>Returns the next part. If other nodes are sending all remaining parts, it waits. It then returns a part
    /// whose node has failed or is too slow.</summary>
    /// <returns>Null if all parts are complete.</returns>
    public async Task<TakenPart?> TakeAsync(CancellationToken stop)
    {
        while (true)
        {
            lock (_lock)
            {
                if (_waiting.TryDequeue(out var part, out _))
                {
                    var taken = new TakenPart(part, _time.GetTimestamp());
                    _taken.Add(taken);
                    return taken;
                }
                if (_taken.Count == 0)
                    return null;
                _taken.Find(IsSlow)?.Released.Cancel();
            }
            await Task.Delay(s_step, _time, stop);
        }
    }

    private bool IsSlow(TakenPart taken) =>
        !taken.Part.IsHere && _time.GetElapsedTime(taken.TakenAt) > s_slow;

    /// <summary>Call this when a node no longer sends a part. If the part is not complete, another node continues
    /// it.</summary>
    public void End(TakenPart taken)
    {
        lock (_lock)
        {
            _taken.Remove(taken);
            if (taken.Part.Next is not null)
                _waiting.Enqueue(taken.Part, taken.Part.Start);
        }
    }
}
