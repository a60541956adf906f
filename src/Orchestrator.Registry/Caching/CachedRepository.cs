using System.Net;
using Microsoft.AspNetCore.Http;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Orchestrator.Registry.Storing;

namespace Orchestrator.Registry.Caching;

/// <summary>A repository of another registry. Content comes from there if it is not cached.</summary>
/// <param name="name">The name for clients.</param>
/// <param name="image">The repository at the other registry.</param>
internal sealed class CachedRepository(
    string name, ImageReference image, CacheContent content, CachedManifests manifests, CacheDownloads downloads,
    UpstreamTags tags)
    : IRepository
{
    public string Name => name;

    /// <summary>Returns the cached tags only.</summary>
    public Task<RepositoryContent?> ReadAsync(CancellationToken cancellation) =>
        Task.FromResult(content.ListTags(name) is { } cached ? RepositoryContent.Empty with
        {
            Tags = RepositoryContent.Empty.Tags.AddRange(
                cached.Select(t => (Tag: t, Found: content.FindTag(name, t))).Where(t => t.Found is not null)
                    .Select(t => KeyValuePair.Create(t.Tag, t.Found!.Value.Digest))),
        } : null);

    /// <summary>
    /// Lists the tags of the registry that this one caches. If that registry does not answer, only the cached tags are
    /// listed.
    /// </summary>
    public async Task<IEnumerable<string>?> ListTagsAsync(CancellationToken cancellation)
    {
        try
        {
            return await tags.ListAsync(name, image, cancellation);
        }
        catch (RegistryException e)
        {
            return await ReadAsync(cancellation) is { Tags.Count: > 0 } cached ? cached.Tags.Keys
                : e.IsMissing ? null : throw Refusal(e);
        }
    }

    public async Task<RepositoryContent?> ReadAsync(string reference, CancellationToken cancellation)
    {
        if (!reference.Contains(':') && !ImageReference.IsTag(reference))
            return null;
        var found = await AskAsync(() => manifests.FindAsync(name, image, reference, cancellation));
        return found is not var (digest, manifest) ? null : RepositoryContent.Empty with
        {
            Tags = reference.Contains(':') ? RepositoryContent.Empty.Tags
                : RepositoryContent.Empty.Tags.Add(reference, digest),
            Manifests = RepositoryContent.Empty.Manifests.Add(digest, manifest),
        };
    }

    public async Task<long?> FindBlobAsync(Digest digest, CancellationToken cancellation) =>
        downloads.FindKnownSize(digest) ?? await AskAsync(() => downloads.FindSizeAsync(image, digest, cancellation));

    public async Task<IArrivingBlob?> FindArrivingAsync(
        Digest digest, long size, CancellationToken cancellation)
    {
        var download = downloads.Join(image, new Descriptor { Digest = digest, Size = size });
        try
        {
            if (download is not null)
                await AskAsync(() => download.StartAsync(cancellation));
            return download;
        }
        catch
        {
            download?.Dispose();
            throw;
        }
    }

    public Task<string> GetFileAsync(Digest digest, CancellationToken cancellation) =>
        Task.FromResult(content.Store.PathOf(digest));

    public Task AddBlobAsync(Digest digest, Upload upload, CancellationToken cancellation) => throw Refusal();

    public Task<bool> MountAsync(Digest digest, string? from, CancellationToken cancellation) => throw Refusal();

    public Task<Digest?> RemoveBlobAsync(Digest digest, CancellationToken cancellation) => throw Refusal();

    public Task<IReadOnlyList<Digest>> AddManifestAsync(
        FetchedManifest document, ManifestRecord manifest, IReadOnlyList<string> tags,
        CancellationToken cancellation) => throw Refusal();

    public Task RemoveTagAsync(string tag, CancellationToken cancellation) => throw Refusal();

    public Task<Digest?> RemoveManifestAsync(Digest digest, CancellationToken cancellation) => throw Refusal();

    private static RefusedRequestException Refusal() => new(
        StatusCodes.Status405MethodNotAllowed, ErrorCodes.Unsupported,
        "this registry is a cache; push to the original registry, and delete there");

    private static async Task<T> AskAsync<T>(Func<Task<T>> ask)
    {
        try
        {
            return await ask();
        }
        catch (RegistryException e)
        {
            throw Refusal(e);
        }
    }

    private static RefusedRequestException Refusal(RegistryException e)
    {
        var (status, code) = e.Failure switch
        {
            RegistryFailure.NotFound =>
                (StatusCodes.Status404NotFound, e.Blob is null ? ErrorCodes.ManifestUnknown : ErrorCodes.BlobUnknown),
            RegistryFailure.Unauthorized => (StatusCodes.Status403Forbidden, ErrorCodes.Denied),
            _ when e.Status == HttpStatusCode.TooManyRequests =>
                (StatusCodes.Status429TooManyRequests, ErrorCodes.TooManyRequests),
            _ => (StatusCodes.Status503ServiceUnavailable, ErrorCodes.Unavailable),
        };
        return new RefusedRequestException(status, code, e.Message);
    }
}
