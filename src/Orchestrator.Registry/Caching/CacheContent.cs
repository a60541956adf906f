using System.Text;
using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Registry.Caching;

/// <summary>The cached blobs, manifests and tags. The time of a blob's file is its last use, and that of a tag's file
/// is the last answer of the other registry. The class is thread-safe.</summary>
internal sealed class CacheContent
{
    // Names of repositories have slashes, and names of files cannot have them. A plus occurs in neither.
    private const char Slash = '+';

    // The last use of a file is only updated after this time. Otherwise, each request would write to the disk.
    private static readonly TimeSpan s_renewalPeriod = TimeSpan.FromMinutes(1);

    private readonly string _tags;
    private readonly long _bytesMax;
    private readonly TimeProvider _time;

    public CacheContent(ContentStore store, long bytesMax, TimeProvider time)
    {
        (Store, _bytesMax, _time, _tags) = (store, bytesMax, time, Path.Combine(store.Root, "tags"));
        Directory.CreateDirectory(_tags);
        store.Protect(ListRecent);
    }

    public ContentStore Store { get; }

    /// <summary>Returns the size of a blob or manifest, and notes that a client uses it. Null: it is not
    /// cached.</summary>
    public long? Use(Digest digest)
    {
        var file = new FileInfo(Store.PathOf(digest));
        if (!file.Exists)
            return null;
        if (_time.GetUtcNow().UtcDateTime - file.LastWriteTimeUtc > s_renewalPeriod)
            Renew(file.FullName);
        return file.Length;
    }

    public void Add(FetchedManifest manifest)
    {
        Store.Add(manifest);
        Renew(Store.PathOf(manifest.Digest));
    }

    public Task AddAsync(Descriptor blob, BlobSource source, CancellationToken cancellation) =>
        Store.AddAsync(blob, async (_, file, progress, c) =>
        {
            await source(blob, file, progress, c);
            Renew(((FileStream)file).Name);
        }, new Progress<long>(), cancellation);

    /// <summary>Returns the cached manifest of a tag, and the time since the cache stored it for this tag. Null: the
    /// tag is not cached.</summary>
    public (Digest Digest, TimeSpan Age)? FindTag(string repository, string tag)
    {
        var file = PathOf(repository, tag);
        try
        {
            return Digest.TryParse(File.ReadAllText(file), out var digest)
                ? (digest, _time.GetUtcNow().UtcDateTime - File.GetLastWriteTimeUtc(file)) : null;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    public void SetTag(string repository, string tag, Digest digest)
    {
        var file = PathOf(repository, tag);
        if (FindTag(repository, tag)?.Digest != digest)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            Store.WriteFile(file, Encoding.UTF8.GetBytes(digest.ToString()));
        }
        Renew(file);
    }

    public void RemoveTag(string repository, string tag)
    {
        if (FindTag(repository, tag) is not null)
            File.Delete(PathOf(repository, tag));
    }

    /// <summary>Lists the repositories with cached tags in ordinal order.</summary>
    public IEnumerable<string> ListRepositories() => new DirectoryInfo(_tags).GetDirectories()
        .Select(d => d.Name.Replace(Slash, '/')).Order(StringComparer.Ordinal);

    /// <summary>Lists the cached tags of a repository; null if there are none.</summary>
    public IReadOnlyList<string>? ListTags(string repository)
    {
        var directory = new DirectoryInfo(Path.GetDirectoryName(PathOf(repository, "x"))!);
        return directory.Exists ? [.. directory.GetFiles().Select(f => f.Name)] : null;
    }

    /// <summary>Lists the content that a clean-up must keep. This is all content, or only the most recently used if the
    /// cache is too large.</summary>
    private IEnumerable<Digest> ListRecent()
    {
        var blobs = Store.ListBlobs().Select(d => (Digest: d, File: new FileInfo(Store.PathOf(d)))).ToList();
        var all = blobs.Sum(b => b.File.Length);
        if (all <= _bytesMax)
            return blobs.Select(b => b.Digest);
        // Make more space than necessary. Otherwise, the next layer would need another clean-up.
        var free = _bytesMax - _bytesMax / 10;
        return blobs.OrderByDescending(b => b.File.LastWriteTimeUtc)
            .TakeWhile(b => (free -= b.File.Length) >= 0).Select(b => b.Digest);
    }

    private void Renew(string path) => File.SetLastWriteTimeUtc(path, _time.GetUtcNow().UtcDateTime);

    private string PathOf(string repository, string tag) => Path.Combine(_tags, repository.Replace('/', Slash), tag);
}
