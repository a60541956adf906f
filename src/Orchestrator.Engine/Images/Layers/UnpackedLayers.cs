using System.Security.Cryptography;
using System.Text;
using Orchestrator.Linux;
using Orchestrator.Oci;
using Orchestrator.Oci.Content;

namespace Orchestrator.Engine.Images.Layers;

/// <summary>Manages the directories of unpacked layers, layers/HEX, beside the blobs of a content store. Layers are
/// added and removed by a rename from or to the store's tmp/, so that they are always complete.</summary>
internal sealed class UnpackedLayers : IDisposable
{
    private readonly ContentStore _content;
    private readonly ContentHolds _holds = new();
    private readonly string _layers;
    private readonly string _unsynced;
    private readonly string _replaced;
    private readonly string _hashes;
    private volatile bool _closed;

    public UnpackedLayers(ContentStore content)
    {
        _content = content;
        (_layers, _unsynced) = (Path.Combine(content.Root, "layers"), Path.Combine(content.Root, "unsynced"));
        (_replaced, _hashes) = (Path.Combine(content.Root, "replaced"), Path.Combine(content.Root, "hashes"));
        foreach (var directory in new[] { _layers, _unsynced, _replaced, _hashes })
            Directory.CreateDirectory(directory);
        DropUnsynced();
        foreach (var old in Directory.GetDirectories(_replaced).Where(d => Path.GetFileName(d) != BootId()))
            Delete(old);
        foreach (var leftover in Directory.GetDirectories(content.Temporaries))
        {
            // A build that was killed may have left a mount there.
            Mounts.Unmount(leftover);
            Delete(leftover);
        }
    }

    public string PathOf(Digest diffId) => Path.Combine(_layers, diffId.Hex);

    public bool Has(Digest diffId) => Directory.Exists(PathOf(diffId));

    /// <summary>Protects layers from clean-ups until the result is disposed. The layers need not exist yet.</summary>
    public IDisposable Hold(IReadOnlyCollection<Digest> diffIds) => _holds.Hold(diffIds);

    /// <summary>Adds an unpacked layer. It counts as unsynced until <see cref="Sync"/> has flushed it to
    /// disk.</summary>
    public void Commit(string temporary, Digest diffId)
    {
        File.WriteAllText(Path.Combine(_unsynced, diffId.Hex), BootId());
        try
        {
            FileSystem.Rename(temporary, PathOf(diffId));
        }
        catch (LinuxException e) when (e.Errno is Errno.ENOTEMPTY or Errno.EEXIST)
        {
            // Another image has added the same layer meanwhile, so this copy is not needed.
            Delete(temporary);
        }
    }

    /// <summary>Tells whether the files of a layer have the names, sizes, times, owners and modes that they had when it
    /// was unpacked. Layers of earlier releases cannot be compared, and count as unchanged.</summary>
    public bool IsUnchanged(Digest diffId, CancellationToken cancellation) =>
        !File.Exists(HashPathOf(diffId))
        || File.ReadAllBytes(HashPathOf(diffId)) is not { Length: SHA256.HashSizeInBytes } known
        || known.AsSpan().SequenceEqual(TreeHash.Of(PathOf(diffId), withContent: false, cancellation));

    /// <summary>Puts a newly unpacked layer in the place of a damaged or missing one. Running containers may use the
    /// old directory, so it stays until the machine starts again.</summary>
    public void Replace(string temporary, Digest diffId)
    {
        if (!Has(diffId))
        {
            Commit(temporary, diffId);
            // Flush the layer to the disk now. Otherwise the store would delete it after a reboot as incomplete, and
            // the image would be damaged again.
            Sync();
            return;
        }
        var kept = Directory.CreateDirectory(Path.Combine(_replaced, BootId())).FullName;
        var old = Path.Combine(kept, $"{Guid.NewGuid():N}");
        FileSystem.Rename(temporary, old);
        // The exchange leaves no moment without the layer, in which a container could not start. The old layer is never
        // among the temporary directories, because a restarted agent deletes those.
        FileSystem.Exchange(old, PathOf(diffId));
    }

    /// <summary>Flushes all layers that were added before, so that they survive a power failure.</summary>
    public void Sync()
    {
        var markers = Directory.GetFiles(_unsynced);
        if (markers.Length == 0)
            return;
        using (var root = ByteDirectory.Open(_content.Root))
            root.SyncFileSystem();
        // Leave the markers if the store was closed meanwhile. Another process may have opened it, and that process
        // deletes them itself.
        if (_closed)
            return;
        foreach (var marker in markers)
        {
            var hex = Path.GetFileName(marker);
            NoteHash(Digest.Parse($"{(hex.Length == 64 ? "sha256" : "sha512")}:{hex}"));
            File.Delete(marker);
        }
    }

    /// <summary>Deletes the layers that no image needs and no pull holds.</summary>
    /// <param name="needed">See <see cref="ContentStore.RemoveUnneeded"/>.</param>
    public void RemoveUnneeded(Func<IEnumerable<Digest>> needed)
    {
        var removed = _holds.Clean(held =>
        {
            var kept = held.Concat(needed()).Select(PathOf).ToHashSet(StringComparer.Ordinal);
            return Directory.GetDirectories(_layers).Where(path => !kept.Contains(path)).Select(Retire).ToList();
        });
        foreach (var path in removed)
            Delete(path);
    }

    /// <summary>Deletes a directory that may contain names which are not UTF-8.</summary>
    public static void Delete(string path)
    {
        using var parent = ByteDirectory.Open(Path.GetDirectoryName(path)!);
        parent.Remove(Encoding.UTF8.GetBytes(Path.GetFileName(path)));
    }

    public void Dispose() => _closed = true;

    private string HashPathOf(Digest diffId) => Path.Combine(_hashes, diffId.Hex);

    /// <summary>Saves a hash of the layer's current files, with which <see cref="IsUnchanged"/> compares them
    /// later.</summary>
    public void NoteHash(Digest diffId)
    {
        try
        {
            if (!Has(diffId))
                return;
            var hash = TreeHash.Of(PathOf(diffId), withContent: false, CancellationToken.None);
            if (!File.Exists(HashPathOf(diffId)) || !File.ReadAllBytes(HashPathOf(diffId)).AsSpan().SequenceEqual(hash))
                File.WriteAllBytes(HashPathOf(diffId), hash);
            // The layer may have been removed while its hash was computed. Then the hash must not stay either.
            if (!Has(diffId))
                File.Delete(HashPathOf(diffId));
        }
        catch (IOException)
        {
            // Ignore this error. Without the hash, a quick check treats the layer as unchanged, and only a full check
            // finds damage.
        }
    }

    private string Retire(string path)
    {
        File.Delete(Path.Combine(_hashes, Path.GetFileName(path)));
        var temporary = _content.NewTemporary();
        FileSystem.Rename(path, temporary);
        return temporary;
    }

    /// <summary>Deletes layers that may not have been flushed before a reboot. They are unpacked again when they are
    /// needed.</summary>
    private void DropUnsynced()
    {
        foreach (var marker in Directory.GetFiles(_unsynced))
        {
            if (File.ReadAllText(marker) == BootId())
                continue;
            Delete(Path.Combine(_layers, Path.GetFileName(marker)));
            File.Delete(marker);
        }
    }

    private static string BootId() => File.ReadAllText("/proc/sys/kernel/random/boot_id");
}
