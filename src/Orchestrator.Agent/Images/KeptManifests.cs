using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Orchestrator.Model;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Agent.Images;

/// <summary>The manifests that the servers want on this node. They are in a file, so that a restarted agent protects
/// their content before it reaches a server. The class is thread-safe.</summary>
internal sealed class KeptManifests
{
    private readonly Lock _lock = new();
    private readonly string _path;
    private readonly DigestFiles _complete;
    private Dictionary<Digest, KeptManifest> _all = [];
    private HashSet<Digest> _onDisk = [];

    public KeptManifests(string directory, ILogger logger)
    {
        _path = Path.Combine(directory, "manifests");
        _complete = new DigestFiles(Path.Combine(directory, "complete"));
        try
        {
            if (File.Exists(_path))
                _all = ByDigest(KeptManifestFile.Parser.ParseFrom(File.ReadAllBytes(_path)).Manifests);
            IsKnown = true;
            _complete.Remove([.. _complete.All.Keys.Where(d => !_all.ContainsKey(d))]);
        }
        catch (Exception e) when (e is InvalidProtocolBufferException or FormatException)
        {
            logger.LogError(
                "{Path} is damaged, so this node deletes no content until a server sends the list again: {Message}",
                _path, e.Message);
        }
        _onDisk = FindOnDisk();
    }

    /// <summary>False after the file was found damaged, until the servers send a new list. Until then, no content may
    /// be deleted.</summary>
    public bool IsKnown { get; private set; }

    public IReadOnlyList<KeptManifest> All
    {
        get
        {
            lock (_lock)
                return [.. _all.Values];
        }
    }

    /// <summary>The images among the manifests that a node has made.</summary>
    public IReadOnlyList<Digest> MadeImages
    {
        get
        {
            lock (_lock)
                return [.. _all.Where(m => m.Value.MediaType == Model.Images.MadeImages.MediaType).Select(m => m.Key)];
        }
    }

    /// <summary>The manifests whose content is on the disk.</summary>
    public IReadOnlyList<Digest> Complete
    {
        get
        {
            lock (_lock)
                return [.. _complete.All.Keys.Where(_all.ContainsKey)];
        }
    }

    /// <summary>The manifests and all content that they name.</summary>
    public IReadOnlyList<Digest> Digests
    {
        get
        {
            lock (_lock)
                return [.. _all.SelectMany(m => ContentOf(m.Value).Select(c => c.Digest))];
        }
    }

    /// <summary>The manifests of <see cref="Complete"/>.</summary>
    public IReadOnlyList<KeptManifest> AllComplete
    {
        get
        {
            lock (_lock)
                return [.. _complete.All.Keys.Where(_all.ContainsKey).Select(d => _all[d])];
        }
    }

    /// <summary>Returns the digests and sizes of a manifest and of the content that it names. This is a config with
    /// layers, or the manifests of an index. Layers that only their vendor may distribute are left out.</summary>
    public static IEnumerable<(Digest Digest, long Size)> ContentOf(KeptManifest manifest) =>
        manifest.References.Where(r => !r.Optional).Select(r => (Digest.Parse(r.Digest), r.Size))
            .Prepend((Digest.Parse(manifest.Digest), manifest.Size));

    public bool Has(Digest manifest)
    {
        lock (_lock)
            return _all.ContainsKey(manifest);
    }

    /// <summary>Tells whether a complete manifest names the content.</summary>
    public bool IsOnDisk(Digest content)
    {
        lock (_lock)
            return _onDisk.Contains(content);
    }

    /// <summary>Replaces the list. When this returns, the new list is on the disk, and content that only the old one
    /// had may be deleted.</summary>
    /// <returns>True if a manifest was removed.</returns>
    public bool Replace(IReadOnlyCollection<KeptManifest> manifests)
    {
        lock (_lock)
        {
            var next = ByDigest(manifests);
            List<Digest> removed = [.. _all.Keys.Where(d => !next.ContainsKey(d))];
            if (IsKnown && next.Count == _all.Count
                && next.All(m => _all.TryGetValue(m.Key, out var known) && known.Revision == m.Value.Revision))
                return false;
            AtomicFile.Write(_path, new KeptManifestFile { Manifests = { manifests } }.ToByteArray());
            _complete.Remove(removed);
            (_all, IsKnown) = (next, true);
            _onDisk = FindOnDisk();
            return removed.Count > 0;
        }
    }

    /// <summary>Notes whether all content of a manifest is on the disk.</summary>
    /// <returns>False if the servers no longer want this manifest, or have asked for it again. The result is then
    /// ignored.</returns>
    public bool SetComplete(KeptManifest asked, bool isComplete, DateTimeOffset now)
    {
        lock (_lock)
        {
            var manifest = Digest.Parse(asked.Digest);
            if (!_all.TryGetValue(manifest, out var known) || known.Revision != asked.Revision)
                return false;
            if (isComplete)
            {
                _complete.Use([manifest], now);
                _onDisk.UnionWith(ContentOf(known).Select(c => c.Digest));
            }
            else if (_complete.Remove([manifest]))
                _onDisk = FindOnDisk();
            return true;
        }
    }

    private HashSet<Digest> FindOnDisk() =>
        [.. _complete.All.Keys.Where(_all.ContainsKey).SelectMany(d => ContentOf(_all[d])).Select(c => c.Digest)];

    private static Dictionary<Digest, KeptManifest> ByDigest(IEnumerable<KeptManifest> manifests) =>
        manifests.DistinctBy(m => m.Digest).ToDictionary(m => Digest.Parse(m.Digest));
}
