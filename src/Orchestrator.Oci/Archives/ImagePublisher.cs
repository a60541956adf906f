using System.Security.Cryptography;
using System.Text.Json;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Oci.Archives;

/// <param name="What">The file of a layer, or the digest of a blob.</param>
/// <param name="Bytes">The bytes that are read so far.</param>
/// <param name="Total">The size of the file or blob.</param>
public sealed record PushProgress(string What, long Bytes, long Total)
{
    /// <summary>Only the last report about a stored blob has a value. False means that the registry had it.</summary>
    public bool? WasSent { get; init; }
}

/// <summary>Pushes images to a registry. It reads tars of root file systems, as docker import does, and image archives
/// (docker save, OCI layout).</summary>
public sealed class ImagePublisher(RegistryClient registry)
{
    /// <summary>Makes an image from layer tars (plain, gzip or zstd; the lowest layer first), and streams it to the
    /// registry. The same input gives the same digest.</summary>
    /// <returns>The digest of the manifest.</returns>
    /// <exception cref="RegistryException"/>
    /// <exception cref="InvalidDataException">A tar is malformed.</exception>
    /// <exception cref="FormatException">An option is malformed.</exception>
    public async Task<Digest> ImportAsync(
        IReadOnlyList<string> layerTars, ImageReference target, ImportOptions options, IProgress<PushProgress>? progress, CancellationToken cancellation)
    {
        var layers = new List<(Descriptor Layer, Digest DiffId)>();
        foreach (var tar in Check(layerTars, options))
            layers.Add(await PushLayerAsync(tar, target, options.Compression, progress, cancellation));
        var (config, manifest) = Describe(layers, options);
        await registry.PushBlobAsync(target, manifest.Config, () => new MemoryStream(config, writable: false), null, cancellation);
        return await registry.PushManifestAsync(target, MediaTypes.OciManifest, JsonSerializer.SerializeToUtf8Bytes(manifest, OciJson.Default.Manifest), cancellation);
    }

    /// <summary>Makes the same image as <see cref="ImportAsync"/>, with the same digest, and writes it to a file as an
    /// OCI archive.</summary>
    public static async Task<Digest> ImportToArchiveAsync(
        IReadOnlyList<string> layerTars, string archive, ImageReference? name, ImportOptions options, IProgress<PushProgress>? progress, CancellationToken cancellation)
    {
        var checkedTars = Check(layerTars, options);
        await using var file = File.Create(archive);
        await using var writer = new OciArchiveWriter(file);
        var layers = new List<(Descriptor Layer, Digest DiffId)>();
        foreach (var tar in checkedTars)
            layers.Add(await AddLayerAsync(writer, tar, $"{archive}.layer", options.Compression, progress, cancellation));
        var (config, manifest) = Describe(layers, options);
        await writer.AddBlobAsync(manifest.Config, new MemoryStream(config, writable: false), cancellation);
        var content = JsonSerializer.SerializeToUtf8Bytes(manifest, OciJson.Default.Manifest);
        var image = new FetchedManifest(Digest.Of(content), MediaTypes.OciManifest, content);
        await writer.AddImageAsync(image, name, cancellation);
        return image.Digest;
    }

    /// <summary>Pushes the image of an archive, with all platforms that the archive contains.</summary>
    /// <returns>The pushed image.</returns>
    /// <exception cref="RegistryException"/>
    /// <exception cref="InvalidDataException">The archive is malformed, or has several images.</exception>
    public async Task<HeldImage> PushArchiveAsync(string archive, ImageReference target,
        IProgress<PushProgress>? progress, CancellationToken cancellation)
    {
        using var opened = await ImageArchive.OpenAsync(archive, cancellation);
        if (opened.Images is not [var image])
            throw new InvalidDataException($"archive {archive} holds {opened.Images.Count} images; expected one");
        var held = opened.Held(image);
        foreach (var (document, blobs) in held.Manifests)
        {
            foreach (var blob in blobs)
                await registry.PushBlobAsync(target, blob, () => opened.OpenBlob(blob.Digest), Report(progress, blob.Digest.ToString(), blob.Size), cancellation);
            if (document.Digest != held.Top.Digest)
                await registry.PushManifestAsync(target.WithoutTag(), document.MediaType, document.Content,
                    cancellation);
        }
        await registry.PushManifestAsync(target, held.Top.MediaType, held.Top.Content, cancellation);
        return held;
    }

    /// <summary>Reads all tars completely before the import begins. So a malformed tar is reported before anything is
    /// written.</summary>
    private static List<LayerTar> Check(IReadOnlyList<string> layerTars, ImportOptions options)
    {
        options.ToConfig([]);
        return [.. layerTars.Select(path =>
        {
            try
            {
                using var plain = Compression.Decompress(File.OpenRead(path));
                return new LayerTar(path, DenseTarStream.IsNeeded(plain));
            }
            catch (InvalidDataException e)
            {
                throw new InvalidDataException($"{path} is not a tar: {e.Message}", e);
            }
        })];
    }

    private static (byte[] Config, Manifest Manifest) Describe(List<(Descriptor Layer, Digest DiffId)> layers, ImportOptions options)
    {
        var config = JsonSerializer.SerializeToUtf8Bytes(options.ToConfig([.. layers.Select(l => l.DiffId)]), OciJson.Default.ImageConfig);
        return (config, new Manifest
        {
            MediaType = MediaTypes.OciManifest,
            Config = new Descriptor { MediaType = MediaTypes.OciConfig, Digest = Digest.Of(config), Size = config.Length },
            Layers = [.. layers.Select(l => l.Layer)],
        });
    }

    private async Task<(Descriptor Layer, Digest DiffId)> PushLayerAsync(
        LayerTar tar, ImageReference target, LayerCompression compression, IProgress<PushProgress>? progress,
        CancellationToken cancellation)
    {
        Digest? diffId = null;
        var (digest, size) = await registry.PushStreamAsync(
            target, async (to, c) => diffId = await WriteLayerAsync(tar, to, compression, Report(progress, tar), c),
            cancellation);
        return (OciDocuments.Layer(compression, digest, size), diffId!.Value);
    }

    private static async Task<(Descriptor Layer, Digest DiffId)> AddLayerAsync(
        OciArchiveWriter writer, LayerTar tar, string temporary, LayerCompression compression,
        IProgress<PushProgress>? progress, CancellationToken cancellation)
    {
        await using var file = new FileStream(temporary, FileMode.Create, FileAccess.ReadWrite, FileShare.None, 1 << 16, FileOptions.DeleteOnClose);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var diffId = await WriteLayerAsync(
            tar, new HashingStream(file, hash), compression, Report(progress, tar), cancellation);
        var layer = OciDocuments.Layer(compression, Digest.FromHash(hash.GetHashAndReset()), file.Length);
        file.Position = 0;
        await writer.AddBlobAsync(layer, file, cancellation);
        return (layer, diffId);
    }

    private static async Task<Digest> WriteLayerAsync(
        LayerTar tar, Stream to, LayerCompression compression, IProgress<long>? progress,
        CancellationToken cancellation)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await using var file = new FileStream(
            tar.Path, FileMode.Open, FileAccess.Read, FileShare.Read, 0,
            FileOptions.Asynchronous | FileOptions.SequentialScan);
        await using var decompressed = Compression.Decompress(
            new HashingStream(file, null, progress is null ? null : progress.Report));
        await using var plain = tar.IsSparse ? new DenseTarStream(decompressed) : decompressed;
        await using (var compressed = Compression.Compress(to, compression))
            await new HashingStream(plain, hash).CopyToAsync(compressed, 1 << 17, cancellation);
        return Digest.FromHash(hash.GetHashAndReset());
    }

    private static Progress? Report(IProgress<PushProgress>? progress, LayerTar tar) =>
        Report(progress, tar.Path, new FileInfo(tar.Path).Length);

    private static Progress? Report(IProgress<PushProgress>? progress, string what, long total) => progress is null ? null : new Progress(progress, what, total);

    private sealed record LayerTar(string Path, bool IsSparse);

    private sealed class Progress(IProgress<PushProgress> to, string what, long total) : IProgress<long>
    {
        public void Report(long value) => to.Report(new PushProgress(what, value, total));
    }
}
