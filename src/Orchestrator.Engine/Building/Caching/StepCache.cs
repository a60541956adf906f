using System.Text.Json;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Engine.Images;
using Orchestrator.Execution;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Caching;

/// <summary>Keeps the results of steps by their keys. Each result is a small file, whose time is that of its last use.
/// The layers are in the image store, which asks this class before it deletes one. The class is thread-safe.</summary>
internal sealed class StepCache
{
    // Save the time of the last use at most this often. Otherwise each use of a result would write to the disk.
    private static readonly TimeSpan s_useInterval = TimeSpan.FromMinutes(1);

    private readonly ImageStore _images;
    private readonly string _directory;
    private readonly TimeProvider _clock;
    private readonly FlushMark _mark;
    private readonly Lock _lock = new();
    private readonly Dictionary<Digest, Entry> _entries = [];

    public StepCache(ImageStore images, string directory, FlushMark mark, TimeProvider clock)
    {
        (_images, _directory, _mark, _clock) = (images, directory, mark, clock);
        Directory.CreateDirectory(directory);
        var files = new DirectoryInfo(directory).GetFiles();
        foreach (var file in files)
            if (Read(file) is { Version: StepKey.Version } result
                && Digest.TryParse("sha256:" + file.Name, out var key))
                _entries[key] = new Entry(result, file.LastWriteTimeUtc);
            else
                file.Delete();
        images.BuildLayers = () => ListContent(r => r.DiffId);
        images.Content.Protect(() => ListContent(r => r.Blob?.Digest));
        if (files.Length > _entries.Count)
            images.RemoveUnneeded();
    }

    /// <summary>Returns the result of a step, or null if it must run.</summary>
    /// <param name="key">The key of the step.</param>
    /// <param name="hold">Protects the layer from clean-ups.</param>
    public StepResult? Find(Digest key, Action<StepResult> hold)
    {
        Entry? entry;
        lock (_lock)
            entry = _entries.GetValueOrDefault(key);
        if (entry is null)
            return null;
        // Do not call this under the lock. A clean-up locks the protected content first, and then calls this class, so
        // both threads would wait forever.
        hold(entry.Result);
        lock (_lock)
        {
            if (!_entries.ContainsKey(key))
                return null;
            if (!IsComplete(entry.Result))
            {
                Remove(key);
                return null;
            }
            NoteUse(key, entry);
            return entry.Result;
        }
    }

    public void Put(Digest key, StepResult result)
    {
        _mark.NoteWrite();
        result = result with { Version = StepKey.Version };
        using var file = new AtomicFile(PathOf(key), AtomicFile.Usual, _images.NewTemporary());
        file.Content.Write(JsonSerializer.SerializeToUtf8Bytes(result, StepResultJson.Default.StepResult));
        lock (_lock)
        {
            file.CommitUnflushed();
            _entries[key] = new Entry(result, _clock.GetUtcNow().UtcDateTime);
        }
    }

    /// <summary>Returns all results, the least recently used one first.</summary>
    public IReadOnlyList<CachedResult> List()
    {
        lock (_lock)
            return
            [
                .. _entries.OrderBy(e => e.Value.UsedAt)
                    .Select(e => new CachedResult(e.Key, e.Value.Result, e.Value.UsedAt)),
            ];
    }

    /// <summary>Removes results, with the layers that nothing else needs.</summary>
    public void Remove(IReadOnlyCollection<CachedResult> results)
    {
        lock (_lock)
            foreach (var result in results)
                Remove(result.Key);
        if (results.Count > 0)
            _images.RemoveUnneeded();
    }

    private bool IsComplete(StepResult result) =>
        (result.DiffId is not { } layer || _images.HasLayer(layer))
        && (result.Blob is not { } blob || _images.HasBlob(blob.Digest));

    private void NoteUse(Digest key, Entry entry)
    {
        var now = _clock.GetUtcNow().UtcDateTime;
        entry.UsedAt = now;
        if (now - entry.SavedAt < s_useInterval)
            return;
        entry.SavedAt = now;
        File.SetLastWriteTimeUtc(PathOf(key), now);
    }

    private void Remove(Digest key)
    {
        File.Delete(PathOf(key));
        _entries.Remove(key);
    }

    private List<Digest> ListContent(Func<StepResult, Digest?> digestOf)
    {
        lock (_lock)
            return [.. _entries.Values.Select(e => digestOf(e.Result)).OfType<Digest>()];
    }

    private static StepResult? Read(FileInfo file)
    {
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllBytes(file.FullName), StepResultJson.Default.StepResult);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private string PathOf(Digest key) => Path.Combine(_directory, key.Hex);

    private sealed class Entry(StepResult result, DateTime usedAt)
    {
        public StepResult Result { get; } = result;

        public DateTime UsedAt { get; set; } = usedAt;

        public DateTime SavedAt { get; set; } = usedAt;
    }
}
