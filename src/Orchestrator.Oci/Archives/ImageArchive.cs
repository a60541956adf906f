using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Oci.Archives;

/// <param name="Digest">The digest of a manifest or an index.</param>
/// <param name="References">The names that the archive gives to the image.</param>
public sealed record ArchivedImage(Digest Digest, string MediaType, IReadOnlyList<string> References);

/// <summary>Reads an image archive: an OCI layout or the output of docker save, plain or compressed. Older docker save
/// archives have no manifests. This class makes them, as Docker does for a push, so that callers can treat both formats
/// alike.</summary>
public sealed class ImageArchive : IDisposable
{
    private const int DocumentSizeMax = 16 << 20;

    private readonly string _path;
    private readonly ArchiveMembers _members;
    private readonly Dictionary<Digest, byte[]> _made = [];
    private readonly Dictionary<Digest, string> _blobNames = [];

    private ImageArchive(string path, ArchiveMembers members) => (_path, _members) = (path, members);

    public IReadOnlyList<ArchivedImage> Images { get; private set; } = [];

    /// <exception cref="InvalidDataException">The file is not an image archive, or it is malformed.</exception>
    public static async Task<ImageArchive> OpenAsync(string path, CancellationToken cancellation)
    {
        ImageArchive? archive = null;
        try
        {
            archive = new ImageArchive(path, await OpenPlainAsync(path, cancellation));
            archive.Images = archive._members.Contains("index.json") ? archive.ReadLayout()
                : archive._members.Contains("manifest.json") ? archive.ReadDockerSave(cancellation)
                : throw new InvalidDataException("it has neither index.json nor manifest.json; expected an OCI layout or what docker save writes");
            return archive;
        }
        catch (InvalidDataException e)
        {
            archive?.Dispose();
            throw new InvalidDataException($"archive {path}: {e.Message}", e);
        }
    }

    /// <summary>Returns the documents of an image for a platform.</summary>
    /// <exception cref="InvalidDataException">A document is missing or corrupt, or the image does not have the
    /// platform.</exception>
    public ResolvedImage Resolve(ArchivedImage image, Platform platform)
    {
        var documents = new List<FetchedManifest> { new(image.Digest, image.MediaType, Document(image.Digest)) };
        IReadOnlyList<Platform>? platforms = null;
        if (MediaTypes.IsIndex(image.MediaType))
        {
            var index = Parse(documents[0].Content, image.Digest.ToString(), OciJson.Default.ImageIndex);
            platforms = index.Platforms;
            var entry = index.Choose(platform) ?? throw Malformed(
                $"the image does not support the platform {platform}; it supports {string.Join(", ", platforms)}");
            RefuseIndex(entry.Digest, entry.MediaType);
            documents.Add(new FetchedManifest(entry.Digest, entry.MediaType, Document(entry.Digest)));
        }
        var manifest = Parse(documents[^1].Content, documents[^1].Digest.ToString(), OciJson.Default.Manifest);
        documents.Add(new FetchedManifest(manifest.Config.Digest, manifest.Config.MediaType, Document(manifest.Config.Digest)));
        var config = Parse(documents[^1].Content, manifest.Config.Digest.ToString(), OciJson.Default.ImageConfig);
        if (config.DiffIds.Count != manifest.Layers.Count)
            throw Malformed(
                $"the config lists {config.DiffIds.Count} layers, but the manifest lists {manifest.Layers.Count}");
        return new ResolvedImage(image.Digest, documents[^2].Digest, manifest, config, platforms ?? [config.Platform]) { Documents = documents };
    }

    /// <summary>Returns an image for a given platform, without the index that lists its other platforms.</summary>
    /// <exception cref="InvalidDataException">A document is missing or corrupt, or the image does not have the
    /// platform.</exception>
    public ResolvedImage ResolveOnly(ArchivedImage image, Platform platform)
    {
        var found = Resolve(image, platform);
        return platform.Accepts(found.Config.Platform) ? found.WithoutIndex() : throw Malformed(
            $"image {(image.References is [var name, ..] ? name : image.Digest.ToString())} is for the platform "
                + $"{found.Config.Platform}, not for {platform}");
    }

    /// <summary>Returns the part of an image that the archive contains. Some platforms may be missing.</summary>
    /// <exception cref="InvalidDataException">No platform is complete, or a document is corrupt.</exception>
    public HeldImage Held(ArchivedImage image)
    {
        var top = new FetchedManifest(image.Digest, image.MediaType, Document(image.Digest));
        if (!MediaTypes.IsIndex(image.MediaType))
            return new HeldImage(top, [Held(top)], []);
        var entries = Parse(top.Content, image.Digest.ToString(), OciJson.Default.ImageIndex).Manifests;
        var there = entries.DistinctBy(e => e.Digest).Where(e => IsThere(e.Digest))
            .Select(e => Held(new FetchedManifest(e.Digest, e.MediaType, Document(e.Digest)))).ToList();
        var complete = there.FindAll(m => m.Blobs.All(b => IsThere(b.Digest)));
        if (complete.Count > 0 || entries.Count == 0)
            return HeldImage.Of(top, entries, complete);
        var missing = there.SelectMany(m => m.Blobs).Select(b => b.Digest).Append(entries[0].Digest)
            .First(d => !IsThere(d));
        throw Malformed($"no platform of the image is complete; for example, blob {missing} is missing");
    }

    /// <summary>Reads a manifest, index or config, and verifies its digest.</summary>
    public byte[] Document(Digest digest)
    {
        if (_made.TryGetValue(digest, out var made))
            return made;
        var content = _members.ReadAll(BlobName(digest), DocumentSizeMax);
        return digest.Again(content) == digest ? content : throw Malformed($"blob {digest} is corrupt");
    }

    /// <summary>Opens a blob without verifying it.</summary>
    public Stream OpenBlob(Digest digest) => _made.TryGetValue(digest, out var made) ? new MemoryStream(made, writable: false) : _members.Open(BlobName(digest));

    /// <summary>Copies a blob and verifies its digest.</summary>
    /// <exception cref="InvalidDataException">The blob is missing or corrupt.</exception>
    public async Task CopyBlobAsync(Descriptor blob, Stream destination, IProgress<long>? progress, CancellationToken cancellation)
    {
        using var hash = blob.Digest.NewHash();
        await using var content = OpenBlob(blob.Digest);
        await new HashingStream(content, hash, progress is null ? null : progress.Report).CopyToAsync(destination, 1 << 17, cancellation);
        var actual = Digest.FromHash(hash.GetHashAndReset());
        if (actual != blob.Digest)
            throw Malformed($"blob {blob.Digest} is corrupt: its content has digest {actual}");
    }

    public void Dispose() => _members.Dispose();

    /// <summary>Opens the archive for random access. A compressed archive is first decompressed into a temporary file,
    /// which is deleted while it is open.</summary>
    private static async Task<ArchiveMembers> OpenPlainAsync(string path, CancellationToken cancellation)
    {
        await using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read);
        await using var plain = Compression.Decompress(file);
        if (plain == file)
            return new ArchiveMembers(path);
        var temporary = Path.GetTempFileName();
        try
        {
            await using (var copy = File.Create(temporary))
                await plain.CopyToAsync(copy, cancellation);
            return new ArchiveMembers(temporary);
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    private List<ArchivedImage> ReadLayout()
    {
        var index = Parse(_members.ReadAll("index.json", DocumentSizeMax), "index.json", OciJson.Default.ImageIndex);
        return [.. index.Manifests
            .Where(m => MediaTypes.IsIndex(m.MediaType) || MediaTypes.IsManifest(m.MediaType))
            .GroupBy(m => (m.Digest, m.MediaType))
            .Select(g => new ArchivedImage(g.Key.Digest, g.Key.MediaType, [.. g.Select(Name).OfType<string>().Distinct()]))];
    }

    /// <summary>Reads the image's name from its annotations. The annotation of containerd has the whole reference, and
    /// that of OCI may have only the tag.</summary>
    private static string? Name(Descriptor manifest)
    {
        var annotations = manifest.Annotations ?? new Dictionary<string, string>();
        var name = annotations.GetValueOrDefault("io.containerd.image.name") ?? annotations.GetValueOrDefault("org.opencontainers.image.ref.name");
        return name is not null && name.AsSpan().ContainsAny('/', ':') && ImageReference.TryParse(name, out var reference, out _) ? reference.ToString() : null;
    }

    private List<ArchivedImage> ReadDockerSave(CancellationToken cancellation)
    {
        var entries = Parse(_members.ReadAll("manifest.json", DocumentSizeMax), "manifest.json", ArchiveJson.Default.DockerSaveEntryArray);
        return [.. entries.Select(e => ReadDockerSaveEntry(
            e ?? throw new InvalidDataException("an entry of manifest.json is null"), cancellation))];
    }

    private ArchivedImage ReadDockerSaveEntry(DockerSaveEntry entry, CancellationToken cancellation)
    {
        var manifest = new Manifest
        {
            MediaType = MediaTypes.OciManifest,
            Config = Adopt(entry.Config, MediaTypes.OciConfig, cancellation),
            Layers = [.. entry.Layers.Select(l => Adopt(l, MediaTypes.OciLayer, cancellation))],
        };
        var content = JsonSerializer.SerializeToUtf8Bytes(manifest, OciJson.Default.Manifest);
        var digest = Digest.Of(content);
        _made[digest] = content;
        return new ArchivedImage(digest, MediaTypes.OciManifest, [.. (entry.RepoTags ?? []).Select(FullName)]);
    }

    private static string FullName(string tag) => ImageReference.TryParse(tag, out var reference, out var error)
        ? reference.ToString() : throw new InvalidDataException($"RepoTags in manifest.json: {error}");

    private Descriptor Adopt(string member, string mediaType, CancellationToken cancellation)
    {
        if (!_members.Contains(member))
            throw new InvalidDataException($"{member}, which manifest.json names, is missing");
        cancellation.ThrowIfCancellationRequested();
        using var content = _members.Open(member);
        var digest = Digest.FromHash(SHA256.HashData(content));
        _blobNames[digest] = member;
        return new Descriptor { MediaType = mediaType, Digest = digest, Size = _members.Length(member) };
    }

    private HeldManifest Held(FetchedManifest document)
    {
        RefuseIndex(document.Digest, document.MediaType);
        var manifest = Parse(document.Content, document.Digest.ToString(), OciJson.Default.Manifest);
        return new HeldManifest(document, [.. manifest.Layers.Prepend(manifest.Config).DistinctBy(b => b.Digest)]);
    }

    private void RefuseIndex(Digest digest, string? mediaType)
    {
        if (MediaTypes.IsIndex(mediaType))
            throw Malformed($"{digest} is an index inside another index; expected a manifest");
    }

    private bool IsThere(Digest digest) => _made.ContainsKey(digest) || _members.Contains(MemberOf(digest));

    private string MemberOf(Digest digest) =>
        _blobNames.GetValueOrDefault(digest) ?? $"blobs/{digest.Algorithm}/{digest.Hex}";

    private string BlobName(Digest digest) =>
        MemberOf(digest) is var name && _members.Contains(name) ? name : throw Malformed($"blob {digest} is missing");

    private T Parse<T>(byte[] content, string name, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(content, type) ?? throw new JsonException("it is null");
        }
        catch (JsonException e)
        {
            throw Malformed($"{name} is malformed: {e.Message}");
        }
    }

    private InvalidDataException Malformed(string what) => new($"archive {_path}: {what}");
}
