using System.Text.Json;
using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Engine.Images;

public sealed partial class ImageStore
{
    /// <summary>Stores an index whose image for this machine's platform is here. Other machines have the other images.
    /// When the call returns, the index is on the disk.</summary>
    /// <param name="names">The names that the index gets.</param>
    /// <exception cref="InvalidDataException">This machine lacks its image of the index.</exception>
    public async Task<StoredImage> JoinAsync(FetchedManifest index, IReadOnlyList<ImageReference> names)
    {
        var entry = JsonSerializer.Deserialize(index.Content, OciJson.Default.ImageIndex)!.Choose(Platform.Current);
        if (entry is null || _catalog.Find(entry.Digest) is not { } own || own.Record.ManifestDigest != entry.Digest
            || Stored(own).IsDamaged || SizeOf(entry.Digest) != entry.Size)
            throw new InvalidDataException(
                $"this machine does not have the image of {names[0]} for {Platform.Current}; build it again");
        List<string> references = [.. names.Select(name => name.ToString())];
        var record = own.Record with
        {
            Digest = index.Digest,
            Documents = [index.Digest, entry.Digest, own.Record.ConfigDigest],
            References = references,
            MadeNames = ImageCatalog.MadeNow(references),
            IsBuilt = true,
            IsReleased = false,
            IsPullable = false,
        };
        using var blobs = _content.Hold([.. ContentOf(record)]);
        using var layers = _unpacked.Hold(record.DiffIds);
        _content.Add(index);
        await Task.Run(Flush);
        var joined = Stored(_catalog.Add(record, own.Config));
        await Task.Run(Flush);
        return joined;
    }

    /// <summary>Returns the manifests of an index for all platforms. A single image has none.</summary>
    public IReadOnlyList<Digest> MembersOf(ImageRecord record)
    {
        if (record.Digest == record.ManifestDigest)
            return [];
        try
        {
            var content = File.ReadAllBytes(_content.PathOf(record.Digest));
            var index = JsonSerializer.Deserialize(content, OciJson.Default.ImageIndex);
            return [.. index?.Platforms.Select(platform => index.Choose(platform)!.Digest).Distinct() ?? []];
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            // A check of the store repairs the index. Until then, the image is known only for this machine's platform.
            return [];
        }
    }

    /// <summary>Pushes the index of an image, whose manifests the registry has already.</summary>
    /// <exception cref="RegistryException"/>
    /// <exception cref="InvalidDataException">The image has no index.</exception>
    public async Task<Digest> PushIndexAsync(
        StoredImage image, ImageReference target, RegistryClient registry, CancellationToken cancellation)
    {
        if (image.Digest == image.ManifestDigest)
            throw new InvalidDataException($"{target} is no longer an image for several platforms; build it again");
        var content = await File.ReadAllBytesAsync(_content.PathOf(image.Digest), cancellation);
        var pushed = await registry.PushManifestAsync(target, MediaTypes.OciIndex, content, cancellation);
        _catalog.NotePush(image.Digest, target.ToString(), pushed);
        return pushed;
    }
}
