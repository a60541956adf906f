using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Orchestrator.Oci.Registry;

/// <param name="Digest">The digest of the index or manifest that the reference names. Machines of all platforms can
/// pull the image by it.</param>
/// <param name="ManifestDigest">The digest of the chosen platform's manifest. Without an index it equals
/// <paramref name="Digest"/>.</param>
/// <param name="Platforms">The platforms of the image.</param>
public sealed record ResolvedImage(Digest Digest, Digest ManifestDigest, Manifest Manifest, ImageConfig Config, IReadOnlyList<Platform> Platforms)
{
    /// <summary>The documents of the image: the index if there is one, the manifest, and the config.</summary>
    public required IReadOnlyList<FetchedManifest> Documents { get; init; }

    /// <summary>
    /// Returns the image with the digest of its manifest instead of the index. In the image store, the digest of an
    /// index always means the image for this machine's platform.
    /// </summary>
    public ResolvedImage WithoutIndex() => this with
    {
        Digest = ManifestDigest,
        Documents = [.. Documents.Where(d => d.Digest == ManifestDigest || d.Digest == Manifest.Config.Digest)],
    };
}

/// <summary>A client for the OCI distribution API. It verifies the digest of all received content. The class is
/// thread-safe.</summary>
public sealed partial class RegistryClient : IDisposable
{
    // These limits are above the largest sizes that registries accept.
    private const int ManifestSizeMax = 8 << 20, ConfigSizeMax = 16 << 20;

    private readonly RegistryConnection _connection;
    private readonly PullSources _sources;
    private readonly bool _sparesPulls;

    public RegistryClient(RegistryOptions options)
    {
        _connection = new RegistryConnection(options);
        _sources = new PullSources(options, _connection);
        _sparesPulls = options.SparesPulls;
    }

    /// <summary>Finds the image that a reference names now, with its config for the platform (null: this
    /// machine's).</summary>
    /// <exception cref="RegistryException"/>
    public Task<ResolvedImage> ResolveAsync(ImageReference image, Platform? platform, CancellationToken cancellation) =>
        ResolveAsync(image, platform, download => download, cancellation);

    /// <summary>Finds an image like <see cref="ResolveAsync(ImageReference, Platform?, CancellationToken)"/>. The
    /// caller can get the documents from another source, such as another node.</summary>
    /// <param name="image">The reference of the image.</param>
    /// <param name="platform">The platform; null: this machine's.</param>
    /// <param name="share">Gets the download of a document from the registry, and returns the source to use. The size
    /// of the document is -1 if it is not known.</param>
    /// <param name="cancellation">Stops the requests.</param>
    /// <exception cref="RegistryException"/>
    public Task<ResolvedImage> ResolveAsync(
        ImageReference image, Platform? platform, Func<BlobSource, BlobSource> share, CancellationToken cancellation) =>
        ResolveFirstAsync(image, [platform ?? Platform.Current], share, cancellation);

    /// <summary>Finds an image with its config for the first of the platforms that it has.</summary>
    /// <exception cref="RegistryException"/>
    public async Task<ResolvedImage> ResolveFirstAsync(
        ImageReference image, IReadOnlyList<Platform> wanted, Func<BlobSource, BlobSource> share,
        CancellationToken cancellation)
    {
        var top = await ReadManifestAsync(image, share, cancellation);
        var documents = new List<FetchedManifest> { top };
        IReadOnlyList<Platform> platforms = [];
        if (MediaTypes.IsIndex(top.MediaType))
        {
            var index = Parse(image, top, OciJson.Default.ImageIndex);
            platforms = index.Platforms;
            var entry = wanted.Select(index.Choose).FirstOrDefault(found => found is not null)
                ?? throw new RegistryException(RegistryFailure.Unsupported, image, null,
                    $"it does not support the platform {string.Join(" or ", wanted)}; "
                        + $"it supports {string.Join(", ", platforms)}");
            documents.Add(await ReadManifestAsync(image.WithDigest(entry.Digest), share, cancellation));
            if (MediaTypes.IsIndex(documents[^1].MediaType))
                throw new RegistryException(
                    RegistryFailure.Unsupported, image, entry.Digest,
                    "an index inside another index; expected a manifest");
        }
        var manifest = Parse(image, documents[^1], OciJson.Default.Manifest);
        if (manifest.Config.Size is < 0 or > ConfigSizeMax)
            throw new RegistryException(
                RegistryFailure.Unsupported, image, manifest.Config.Digest,
                $"the config has {manifest.Config.Size} bytes; at most {ConfigSizeMax} are accepted");
        var content = await ReadDocumentAsync(manifest.Config, share(DownloadConfig), cancellation);
        documents.Add(new FetchedManifest(manifest.Config.Digest, manifest.Config.MediaType, content));
        var config = Parse(image, documents[^1], OciJson.Default.ImageConfig);
        if (config.DiffIds.Count != manifest.Layers.Count)
            throw new RegistryException(
                RegistryFailure.BadAnswer, image, null,
                $"the config lists {config.DiffIds.Count} layers, but the manifest lists {manifest.Layers.Count}");
        return new ResolvedImage(top.Digest, documents[^2].Digest, manifest, config, documents.Count == 3 ? platforms : [config.Platform]) { Documents = documents };

        Task DownloadConfig(Descriptor blob, Stream destination, IProgress<long> progress, CancellationToken c) =>
            DownloadBlobAsync(image, blob, destination, progress, c);
    }

    /// <summary>Returns the digest that a reference names now. It is requested by HEAD, because registries count only
    /// GET as a pull.</summary>
    /// <exception cref="RegistryException"/>
    public async Task<Digest> FindDigestAsync(ImageReference image, CancellationToken cancellation)
    {
        if (image.Digest is { } digest)
            return digest;
        return await _sources.PullAsync(image, async (source, name) =>
        {
            var purpose = new RegistryPurpose(name, RegistryAccess.Pull);
            // Some registries do not support HEAD, and a refused HEAD has no error message. GET then gives the digest
            // or the reason.
            return await source.RetryAsync(c => ReadDigestAsync(source, purpose, c), cancellation)
                ?? (await source.RetryAsync(c => FetchManifestAsync(source, purpose, c), cancellation)).Digest;
        });
    }

    /// <summary>Returns the refusal by which a registry has limited the rate within the given time, or null.</summary>
    public RegistryException? FindRateLimit(string registry, TimeSpan within) =>
        _connection.Retries.LastLimit is { } limit && limit.Image.Registry == registry
            && TimeProvider.System.GetElapsedTime(limit.Timestamp) <= within ? limit : null;

    /// <summary>Returns the manifest or index that a reference names.</summary>
    /// <exception cref="RegistryException"/>
    public Task<FetchedManifest> GetManifestAsync(ImageReference image, CancellationToken cancellation) =>
        _sources.PullAsync(image, (source, name) =>
        {
            var purpose = new RegistryPurpose(name, RegistryAccess.Pull);
            return source.RetryAsync(c => FetchManifestAsync(source, purpose, c), cancellation);
        });

    /// <summary>Writes a blob to a seekable stream, and verifies size and digest. An interrupted download continues
    /// where it stopped. In an <see cref="ArrivingBlobStream"/>, it also continues the download of another
    /// source.</summary>
    /// <param name="progress">Gets the number of received bytes of this blob.</param>
    /// <exception cref="RegistryException"/>
    public Task DownloadBlobAsync(
        ImageReference image, Descriptor blob, Stream destination, IProgress<long>? progress,
        CancellationToken cancellation)
    {
        var start = destination.Position;
        return _sources.PullAsync(image, async (source, name) =>
        {
            // If a mirror failed during the download, the next source starts over. Only an ArrivingBlobStream keeps the
            // data, so the download continues there.
            if (destination is not ArrivingBlobStream && destination.Position != start)
                destination.SetLength(destination.Position = start);
            var purpose = new RegistryPurpose(name, RegistryAccess.Pull, blob.Digest);
            using var download = new BlobDownload(source, purpose, blob, destination, progress);
            await download.RunAsync(cancellation);
            return true;
        });
    }

    /// <summary>Returns the size of a blob; null if the repository does not have it.</summary>
    /// <exception cref="RegistryException"/>
    public Task<long?> FindBlobSizeAsync(ImageReference image, Digest blob, CancellationToken cancellation)
    {
        var purpose = new RegistryPurpose(image, RegistryAccess.Pull, blob);
        return _connection.RetryAsync<long?>(async c =>
        {
            using var response = await FindBlobAsync(purpose, c);
            return response is null ? null : response.Content.Headers.ContentLength
                ?? throw purpose.Fail(RegistryFailure.BadAnswer, "the registry does not state its size");
        }, cancellation);
    }

    /// <summary>Tells whether the registry accepts the configured credentials.</summary>
    /// <exception cref="RegistryException"/>
    public Task<bool> IsKnownAtAsync(string registry, CancellationToken cancellation)
    {
        var purpose = new RegistryPurpose(ImageReference.Parse($"{registry}/login"), RegistryAccess.Login);
        return _connection.RetryAsync(async c =>
        {
            try
            {
                using var response = await _connection.SendAsync(purpose, () => new(HttpMethod.Get, _connection.Address(registry)), c);
                return response.IsSuccessStatusCode || (response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
                    ? false : throw await RegistryRefusal.OfAsync(purpose, response, c));
            }
            catch (RegistryException e) when (e.Failure == RegistryFailure.Unauthorized)
            {
                return false;
            }
        }, cancellation);
    }

    public void Dispose()
    {
        _sources.Dispose();
        _connection.Dispose();
    }

    private async Task<FetchedManifest> ReadManifestAsync(
        ImageReference image, Func<BlobSource, BlobSource> share, CancellationToken cancellation)
    {
        if (image.Digest is not { } digest)
            return await GetManifestAsync(image, cancellation);
        string? type = null;
        var document = new Descriptor { Digest = digest, Size = -1 };
        var content = await ReadDocumentAsync(document, share(DownloadAsync), cancellation);
        type ??= MediaTypeOf(new RegistryPurpose(image, RegistryAccess.Pull), null, content);
        return new FetchedManifest(digest, type, content);

        async Task DownloadAsync(Descriptor _, Stream destination, IProgress<long> progress, CancellationToken c)
        {
            var manifest = await GetManifestAsync(image, c);
            type = manifest.MediaType;
            await destination.WriteAsync(manifest.Content, c);
        }
    }

    private static async Task<byte[]> ReadDocumentAsync(
        Descriptor document, BlobSource source, CancellationToken cancellation)
    {
        using var content = new MemoryStream();
        await source(document, content, new Progress<long>(), cancellation);
        return content.ToArray();
    }

    /// <summary>Requests the digest by HEAD. Null: the registry did not name it, so the caller must use GET.</summary>
    private async Task<Digest?> ReadDigestAsync(
        RegistryConnection source, RegistryPurpose purpose, CancellationToken cancellation)
    {
        try
        {
            using var response = await source.SendAsync(
                purpose, () => ManifestRequest(source, HttpMethod.Head, purpose.Image), cancellation);
            if (response.IsSuccessStatusCode)
                return NamedDigest(response);
            var refusal = await RegistryRefusal.OfAsync(purpose, response, cancellation);
            var isFinal = refusal.Status == HttpStatusCode.TooManyRequests ? _sparesPulls : refusal.IsTransient;
            return isFinal ? throw refusal : null;
        }
        catch (RegistryException e) when (e.Failure == RegistryFailure.Unauthorized)
        {
            return null;
        }
    }

    private static Digest? NamedDigest(HttpResponseMessage response) =>
        response.Headers.TryGetValues("Docker-Content-Digest", out var named)
            && Digest.TryParse(named.First(), out var digest) ? digest : null;

    private static async Task<FetchedManifest> FetchManifestAsync(
        RegistryConnection source, RegistryPurpose purpose, CancellationToken cancellation)
    {
        var image = purpose.Image;
        using var response =
            await source.SendAsync(purpose, () => ManifestRequest(source, HttpMethod.Get, image), cancellation);
        if (!response.IsSuccessStatusCode)
            throw await RegistryRefusal.OfAsync(purpose, response, cancellation);
        if (response.Content.Headers.ContentLength > ManifestSizeMax)
            throw purpose.Fail(
                RegistryFailure.Unsupported,
                $"its manifest has {response.Content.Headers.ContentLength} bytes; "
                    + $"at most {ManifestSizeMax} are accepted");
        var content = await source.GuardAsync(purpose, c => ReadWholeAsync(purpose, response, c), cancellation);
        var expected = image.Digest ?? NamedDigest(response) ?? Digest.Of(content);
        var actual = expected.Again(content);
        if (actual != expected)
            throw purpose.Fail(RegistryFailure.DigestMismatch, $"the manifest's content has digest {actual} instead of {expected}");
        return new FetchedManifest(actual, MediaTypeOf(purpose, response.Content.Headers.ContentType?.MediaType, content), content);
    }

    private static HttpRequestMessage ManifestRequest(
        RegistryConnection source, HttpMethod method, ImageReference image)
    {
        var request = new HttpRequestMessage(method, source.Address(image, $"manifests/{image.Identifier}"));
        foreach (var type in new[] { MediaTypes.OciIndex, MediaTypes.OciManifest, MediaTypes.DockerIndex, MediaTypes.DockerManifest })
            request.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue(type));
        return request;
    }

    private static async Task<byte[]> ReadWholeAsync(RegistryPurpose purpose, HttpResponseMessage response, CancellationToken cancellation)
    {
        await using var body = await response.Content.ReadAsStreamAsync(cancellation);
        using var content = new MemoryStream();
        var buffer = new byte[16384];
        for (int read; (read = await body.ReadAsync(buffer, cancellation)) > 0;)
        {
            content.Write(buffer, 0, read);
            if (content.Length > ManifestSizeMax)
                throw purpose.Fail(
                RegistryFailure.Unsupported,
                $"its manifest has more than {ManifestSizeMax} bytes");
        }
        return content.ToArray();
    }

    /// <summary>Finds the type of a manifest. The type in the document has priority over that in the response, because
    /// static file servers use one type for all files.</summary>
    private static string MediaTypeOf(RegistryPurpose purpose, string? header, byte[] content)
    {
        try
        {
            using var document = JsonDocument.Parse(content);
            var root = document.RootElement;
            var type = root.TryGetProperty("mediaType", out var own) && own.ValueKind == JsonValueKind.String ? own.GetString() : header;
            if (MediaTypes.IsIndex(type) || MediaTypes.IsManifest(type))
                return type!;
            if (root.TryGetProperty("manifests", out _))
                return MediaTypes.OciIndex;
            return root.TryGetProperty("layers", out _)
                ? MediaTypes.OciManifest
                : throw purpose.Fail(RegistryFailure.Unsupported, $"its manifest is of type {type ?? "(none)"}; expected an OCI or Docker v2 manifest or index");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw purpose.Fail(RegistryFailure.BadAnswer, "the registry answered with something other than a manifest", null, e);
        }
    }

    private static T Parse<T>(ImageReference image, FetchedManifest document, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.Deserialize(document.Content, type) ?? throw new JsonException("the document is null");
        }
        catch (JsonException e)
        {
            throw new RegistryException(RegistryFailure.BadAnswer, image, document.Digest, $"malformed: {e.Message}", null, e);
        }
    }

    /// <summary>Returns the response to a HEAD of the blob; null if the repository does not have it.</summary>
    private async Task<HttpResponseMessage?> FindBlobAsync(RegistryPurpose purpose, CancellationToken cancellation)
    {
        var response = await _connection.SendAsync(
            purpose, () => new(HttpMethod.Head, _connection.Address(purpose.Image, $"blobs/{purpose.Blob}")), cancellation);
        if (response.IsSuccessStatusCode)
            return response;
        using (response)
            return response.StatusCode == HttpStatusCode.NotFound ? null
                : throw await RegistryRefusal.OfAsync(purpose, response, cancellation);
    }
}
