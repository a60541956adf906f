namespace Orchestrator.Transport;

/// <summary>Keeps the beginnings of uploads that have broken off, so that their next attempts can go on.</summary>
/// <param name="most">The number of kept uploads. The oldest one makes room for a new one.</param>
public sealed class BrokenUploads<T>(int most, TimeProvider time) : IDisposable
    where T : class, IDisposable
{
    private readonly TimeSpan _kept = TimeSpan.FromMinutes(10);
    private readonly List<(string Key, T Part, ITimer End)> _parts = [];

    /// <summary>Takes the ownership of the part.</summary>
    public void Keep(string key, T part)
    {
        lock (_parts)
        {
            Take(key)?.Dispose();
            if (_parts.Count == most)
                Take(_parts[0].Key)?.Dispose();
            _parts.Add((key, part, time.CreateTimer(_ => Take(key)?.Dispose(), null, _kept, Timeout.InfiniteTimeSpan)));
        }
    }

    /// <returns>The part, which the caller then owns, or null if none is kept.</returns>
    public T? Take(string key)
    {
        lock (_parts)
        {
            var index = _parts.FindIndex(kept => kept.Key == key);
            if (index < 0)
                return null;
            var (_, part, end) = _parts[index];
            _parts.RemoveAt(index);
            end.Dispose();
            return part;
        }
    }

    public void Dispose()
    {
        lock (_parts)
            while (_parts.Count > 0)
                Take(_parts[0].Key)?.Dispose();
    }
}
