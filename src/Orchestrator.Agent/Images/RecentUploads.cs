using Orchestrator.Oci;

namespace Orchestrator.Agent.Images;

/// <summary>Remembers which content clients have lately pushed to each repository or used there. A client pushes the
/// manifest last, and until then nothing else protects its layers from deletion. The class is thread-safe.</summary>
internal sealed class RecentUploads
{
    // Replaces the slashes of a repository's name in the name of its directory. File names cannot contain a slash, and
    // names of repositories have no plus.
    private const char Slash = '+';

    private readonly Lock _lock = new();
    private readonly Dictionary<string, DigestFiles> _repositories = new(StringComparer.Ordinal);
    private readonly string _directory;
    private readonly TimeProvider _time;

    public RecentUploads(string directory, TimeProvider time)
    {
        (_directory, _time) = (directory, time);
        Directory.CreateDirectory(directory);
        foreach (var path in Directory.GetDirectories(directory))
            _repositories[Path.GetFileName(path).Replace(Slash, '/')] = new DigestFiles(path);
    }

    /// <summary>The content of all repositories.</summary>
    public IReadOnlyList<Digest> Digests
    {
        get
        {
            lock (_lock)
                return [.. _repositories.Values.SelectMany(r => r.All.Keys)];
        }
    }

    public bool Has(Digest digest)
    {
        lock (_lock)
            return _repositories.Values.Any(r => r.All.ContainsKey(digest));
    }

    /// <summary>Returns the content of a repository with the times of its last use.</summary>
    public IReadOnlyList<(Digest Digest, DateTimeOffset UsedAt)> Of(string repository)
    {
        lock (_lock)
            return _repositories.TryGetValue(repository, out var files)
                ? [.. files.All.Select(f => (f.Key, f.Value))] : [];
    }

    /// <summary>Notes the use of content. When this returns, the note is on the disk.</summary>
    public void Use(string repository, IReadOnlyCollection<Digest> digests)
    {
        lock (_lock)
        {
            if (!_repositories.TryGetValue(repository, out var files))
                _repositories[repository] = files =
                    new DigestFiles(Path.Combine(_directory, repository.Replace('/', Slash)));
            files.Use(digests, _time.GetUtcNow());
        }
    }

    public void Remove(string repository, Digest digest)
    {
        lock (_lock)
            _repositories.GetValueOrDefault(repository)?.Remove([digest]);
    }

    /// <summary>Forgets the content that no client has used since the given time.</summary>
    /// <returns>False if there was no such content.</returns>
    public bool RemoveUnusedSince(DateTimeOffset time)
    {
        var isChanged = false;
        lock (_lock)
            foreach (var files in _repositories.Values)
                isChanged |= files.Remove([.. files.All.Where(f => f.Value < time).Select(f => f.Key)]);
        return isChanged;
    }
}
