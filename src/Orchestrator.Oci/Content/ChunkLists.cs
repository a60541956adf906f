using System.Runtime.Versioning;
using Orchestrator.Execution;
using Orchestrator.Oci.Archives;
using Orchestrator.Oci.Chunks;

namespace Orchestrator.Oci.Content;

/// <summary>Keeps lists of the chunks of a store's large blobs, so that another node fetches only the chunks that it
/// lacks. They are made in the background, because a pull need not wait for them. The class is thread-safe.</summary>
[SupportedOSPlatform("linux")]
public sealed class ChunkLists : IDisposable
{
    /// <summary>Copying a smaller blob takes no longer than looking for its chunks.</summary>
    public const long BlobSizeMin = 4 << 20;

    /// <summary>An empty file with this extension shows that a list is being made. Other nodes wait for the list if
    /// they see it.</summary>
    public const string Unfinished = ".new";

    private const int HeadSize = 20;

    private readonly ContentStore _content;
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private readonly Queue<Digest> _due = new();
    private Task _work = Task.CompletedTask;

    /// <summary>Opens or makes the directory, and deletes lists without a blob.</summary>
    public ChunkLists(ContentStore content)
    {
        _content = content;
        DirectoryPath = Path.Combine(content.Root, "chunks");
        Directory.CreateDirectory(DirectoryPath);
        File.SetUnixFileMode(DirectoryPath, File.GetUnixFileMode(content.Temporaries));
        foreach (var leftover in Directory.GetFiles(DirectoryPath, "*" + Unfinished))
            File.Delete(leftover);
        RemoveUnneeded();
    }

    /// <summary>The directory, which another process may read. The file of a list has the digits of the blob's digest
    /// as its name.</summary>
    public string DirectoryPath { get; }

    /// <summary>Makes the lists of new blobs in the background. Blobs that have a list, or are not worth one, are left
    /// out.</summary>
    public void MakeSoon(IEnumerable<Digest> blobs)
    {
        lock (_lock)
        {
            foreach (var blob in blobs.Where(b => !_due.Contains(b) && TryAnnounce(b)))
                _due.Enqueue(blob);
            if (_work.IsCompleted && _due.Count > 0)
                _work = Task.Factory.StartNew(
                    MakeDue, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    /// <summary>Finds places at which this store has chunks. The files may change meanwhile, so the caller must verify
    /// the content.</summary>
    public IReadOnlyDictionary<ChunkHash, ChunkPlace> Find(IEnumerable<BlobChunk> wanted)
    {
        var missing = wanted.Select(c => c.Hash).OfType<ChunkHash>().ToHashSet();
        var places = new Dictionary<ChunkHash, ChunkPlace>();
        foreach (var (path, chunks) in All())
            foreach (var chunk in chunks)
                if (missing.Remove(chunk.Hash!.Value))
                    places[chunk.Hash.Value] = new ChunkPlace(path, chunk.Offset);
        return places;
    }

    /// <summary>False if there are no lists, so that <see cref="Find"/> finds nothing.</summary>
    public bool HasAny => Directory.EnumerateFiles(DirectoryPath).Any();

    /// <summary>Deletes the lists of blobs that the store no longer has.</summary>
    public void RemoveUnneeded()
    {
        foreach (var path in Directory.GetFiles(DirectoryPath))
            if (!path.EndsWith(Unfinished, StringComparison.Ordinal) && !File.Exists(BlobOf(path)))
                File.Delete(path);
    }

    /// <summary>Waits until all lists are made.</summary>
    public Task AwaitAsync()
    {
        lock (_lock)
            return _work;
    }

    public void Dispose()
    {
        _stop.Cancel();
        AwaitAsync().Wait();
        _stop.Dispose();
    }

    private string PathOf(Digest blob) => Path.Combine(DirectoryPath, blob.Hex);

    private string BlobOf(string list)
    {
        var hex = Path.GetFileName(list);
        return Path.Combine(_content.Root, "blobs", hex.Length == 64 ? "sha256" : "sha512", hex);
    }

    private IEnumerable<(string Path, IReadOnlyList<BlobChunk> Chunks)> All()
    {
        foreach (var list in Directory.GetFiles(DirectoryPath))
            if (new FileInfo(BlobOf(list)) is { Exists: true } blob
                && TryRead(list, blob.Length) is { } chunks)
                yield return (blob.FullName, chunks);
    }

    /// <returns>False if the blob gets no list, for example because the disk is full. The pull must go on without
    /// it.</returns>
    private bool TryAnnounce(Digest blob)
    {
        try
        {
            if (!IsDue(blob))
                return false;
            File.WriteAllBytes(PathOf(blob) + Unfinished, []);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <returns>Null if the list is damaged, or was removed meanwhile.</returns>
    private static IReadOnlyList<BlobChunk>? TryRead(string list, long blobSize)
    {
        try
        {
            return ChunkList.Read(File.ReadAllBytes(list), blobSize);
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Tells whether a blob needs a list. Compressed blobs need one only if <see cref="RestartingGzipStream"/>
    /// wrote them. In others, a small change also changes all compressed data after it.</summary>
    private bool IsDue(Digest blob)
    {
        if (File.Exists(PathOf(blob))
            || new FileInfo(_content.PathOf(blob)) is not { Exists: true, Length: >= BlobSizeMin })
            return false;
        using var file = File.OpenHandle(_content.PathOf(blob));
        var head = new byte[HeadSize];
        RandomAccess.Read(file, head, 0);
        return Compression.Detect(head) == LayerCompression.None || RestartingGzipStream.Head.SequenceEqual(head);
    }

    private void MakeDue()
    {
        while (true)
        {
            Digest blob;
            lock (_lock)
                if (_stop.IsCancellationRequested || !_due.TryDequeue(out blob))
                {
                    _work = Task.CompletedTask;
                    return;
                }
            try
            {
                Make(blob);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or OperationCanceledException)
            {
                // Without the list, other nodes copy the whole blob.
                File.Delete(PathOf(blob) + Unfinished);
            }
        }
    }

    private void Make(Digest blob)
    {
        using var content = File.OpenRead(_content.PathOf(blob));
        using var list = new AtomicFile(PathOf(blob), draft: _content.NewTemporary());
        File.SetUnixFileMode(list.Content.SafeFileHandle, ContentStore.ReadableMode);
        using (var buffered = new BufferedStream(list.Content))
            ChunkList.Make(content, buffered, _stop.Token);
        list.CommitUnflushed();
        File.Delete(PathOf(blob) + Unfinished);
    }
}
