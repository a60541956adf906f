using System.Text;
using System.Text.Json;

namespace Orchestrator.Oci.Archives;

/// <summary>Writes an OCI layout as a single tar. It also has the manifest.json of docker save, because Docker before
/// version 25 loads no other form. The lists of images in both forms are written last, when all images are
/// known.</summary>
public sealed class OciArchiveWriter(Stream to) : IAsyncDisposable
{
    private const uint ReadableByAll = 0x1A4;

    private readonly TarWriter _tar = new(to);
    private readonly HashSet<Digest> _written = [];
    private readonly List<Descriptor> _images = [];
    private readonly List<DockerSaveEntry> _entries = [];
    private bool _isBroken;

    /// <summary>Adds a blob unless the archive has it already.</summary>
    /// <param name="content">The blob's data, which is not verified here.</param>
    /// <exception cref="InvalidDataException">The data has another size than the blob.</exception>
    public async Task AddBlobAsync(Descriptor blob, Stream content, CancellationToken cancellation)
    {
        if (_written.Add(blob.Digest))
            await AddAsync(PathOf(blob), blob.Size, content, cancellation);
    }

    /// <summary>Adds a manifest or index as an image. Its blobs must be in the archive already. An image with several
    /// names is added once for each.</summary>
    public async Task AddImageAsync(FetchedManifest image, ImageReference? name, CancellationToken cancellation)
    {
        var descriptor = new Descriptor { MediaType = image.MediaType, Digest = image.Digest, Size = image.Content.Length };
        await AddBlobAsync(descriptor, new MemoryStream(image.Content, writable: false), cancellation);
        _images.Add(descriptor with { Annotations = name is null ? null : NameOf(name) });
        if (MediaTypes.IsManifest(image.MediaType))
            AddEntry(JsonSerializer.Deserialize(image.Content, OciJson.Default.Manifest)!, name);
    }

    /// <summary>Writes the index and the other files of an OCI layout, and ends the tar. After a failure it writes
    /// nothing, so that readers recognize the archive as incomplete.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isBroken)
            return;
        var index = new ImageIndex { MediaType = MediaTypes.OciIndex, Manifests = _images };
        if (_entries.Count > 0)
            await AddAsync("manifest.json", JsonSerializer.SerializeToUtf8Bytes(
                [.. _entries], ArchiveJson.Default.DockerSaveEntryArray));
        await AddAsync("oci-layout", Encoding.ASCII.GetBytes("""{"imageLayoutVersion":"1.0.0"}"""));
        await AddAsync("index.json", JsonSerializer.SerializeToUtf8Bytes(index, OciJson.Default.ImageIndex));
        await _tar.FinishAsync(CancellationToken.None);
    }

    private static Dictionary<string, string> NameOf(ImageReference name) => new()
    {
        ["io.containerd.image.name"] = name.ToString(),
        ["org.opencontainers.image.ref.name"] = name.Tag ?? name.ToString(),
    };

    private void AddEntry(Manifest manifest, ImageReference? name)
    {
        IReadOnlyList<string> names = name is { Tag: not null, Digest: null } ? [name.ToString()] : [];
        var config = PathOf(manifest.Config);
        if (_entries.FindIndex(e => e.Config == config) is >= 0 and var known)
            _entries[known] = _entries[known] with { RepoTags = [.. _entries[known].RepoTags ?? [], .. names] };
        else
            _entries.Add(new DockerSaveEntry
            {
                Config = config,
                RepoTags = names,
                Layers = [.. manifest.Layers.Select(PathOf)],
            });
    }

    private static string PathOf(Descriptor blob) => $"blobs/{blob.Digest.Algorithm}/{blob.Digest.Hex}";

    private Task AddAsync(string name, byte[] content) =>
        AddAsync(name, content.Length, new MemoryStream(content, writable: false), CancellationToken.None);

    private async Task AddAsync(string name, long size, Stream content, CancellationToken cancellation)
    {
        _isBroken = true;
        var entry = new TarEntry
        {
            Kind = TarEntryKind.Regular,
            Name = Encoding.ASCII.GetBytes(name),
            LinkName = [],
            Mode = ReadableByAll,
            Uid = 0,
            Gid = 0,
            ModifiedSeconds = 0,
            Size = size,
        };
        await _tar.AddAsync(entry, content, cancellation);
        _isBroken = false;
    }
}
