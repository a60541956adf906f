using Microsoft.AspNetCore.Http;
using Orchestrator.Model;
using Orchestrator.Oci;
using Orchestrator.Oci.Sharing;
using Orchestrator.Registry.Sharing;
using Orchestrator.Registry.Storing;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Registry.Clustering;

/// <summary>A repository of the cluster. It has the manifests of the servers, the blobs that they name, and the recent
/// uploads to this node.</summary>
internal sealed class ClusterRepository(string name, RegistryIdentity user, ClusterStorage storage) : IRepository
{
    // If a client asks for a blob, this node renews it after this time. Recent content is kept for a day, so this is
    // early enough.
    private static readonly TimeSpan s_renewalPeriod = TimeSpan.FromHours(1);

    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(20);

    public string Name => name;

    public async Task<RepositoryContent?> ReadAsync(CancellationToken cancellation)
    {
        var content = await storage.Known.ReadAsync(name, user, cancellation);
        var request = new ListRecentContentRequest { Repository = name };
        var recent = (await storage.Node.ListRecentContentAsync(request, cancellationToken: cancellation)).Content;
        return content is null && recent.Count == 0 ? null
            : ClusterContent.With(content ?? RepositoryContent.Empty, recent);
    }

    public async Task<long?> FindBlobAsync(Digest digest, CancellationToken cancellation)
    {
        // A digest always means the same content, so known blobs need no request to the servers. A pull asks for each
        // layer.
        if (storage.Known.Find(name)?.Blobs.GetValueOrDefault(digest) is { } known)
            return known.Size;
        if ((await ReadAsync(cancellation))?.Blobs.GetValueOrDefault(digest) is not { } blob)
            return null;
        if (storage.Time.GetUtcNow() - blob.UsedAt > s_renewalPeriod
            && (await KeepAsync([new(digest, blob.Size, IsRequired: true)], cancellation)).Count > 0)
            return null;
        return blob.Size;
    }

    public async Task<string> GetFileAsync(Digest digest, CancellationToken cancellation)
    {
        var path = storage.PathOf(digest);
        if (File.Exists(path))
            return path;
        var content = await ReadAsync(cancellation) ?? RepositoryContent.Empty;
        var size = content.SizeOf(digest) ?? throw RefusedRequestException.UnknownBlob(name, digest);
        if ((await KeepAsync([new(digest, size, IsRequired: true)], cancellation)).Count == 0)
            return path;
        throw new RefusedRequestException(
            StatusCodes.Status503ServiceUnavailable, ErrorCodes.Unavailable,
            $"no node that has {digest} answers now; try again later");
    }

    /// <summary>Begins to copy a missing blob from another node. The client need not wait until the copy is
    /// complete.</summary>
    public async Task<IArrivingBlob?> FindArrivingAsync(
        Digest digest, long size, CancellationToken cancellation)
    {
        if (File.Exists(storage.PathOf(digest)))
            return null;
        var copy = GetFileAsync(digest, CancellationToken.None);
        // This only marks the exception as observed. The client notices the failure by its own response.
        _ = copy.ContinueWith(c => c.Exception, TaskScheduler.Default);
        while (!copy.IsCompleted)
        {
            if (ArrivingBlob.Open(storage.Arriving, digest, ArrivalProgress.RegistryCopy) is { } arriving)
                return arriving;
            await Task.WhenAny(copy, Task.Delay(s_step, storage.Time, cancellation));
            cancellation.ThrowIfCancellationRequested();
        }
        return null;
    }

    public async Task AddBlobAsync(Digest digest, Upload upload, CancellationToken cancellation) =>
        await StoreAsync(digest, upload.Length, upload.Path, cancellation);

    public async Task<bool> MountAsync(Digest digest, string? from, CancellationToken cancellation)
    {
        var size = from is null ? await FindAnywhereAsync(digest, cancellation)
            : !ImageReference.IsRepository(from) ? null
            : await new ClusterRepository(from, user, storage).FindBlobAsync(digest, cancellation);
        return size is { } found
            && (await KeepAsync([new(digest, found, IsRequired: true)], cancellation)).Count == 0;
    }

    public async Task<Digest?> RemoveBlobAsync(Digest digest, CancellationToken cancellation)
    {
        if ((await ReadAsync(cancellation))?.UserOf(digest) is { } manifest)
            return manifest;
        var request = new RemoveRecentContentRequest { Repository = name, Digest = digest.ToString() };
        await storage.Node.RemoveRecentContentAsync(request, cancellationToken: cancellation);
        return null;
    }

    public async Task<IReadOnlyList<Digest>> AddManifestAsync(
        FetchedManifest document, ManifestRecord manifest, IReadOnlyList<string> tags, CancellationToken cancellation)
    {
        await StoreAsync(document, cancellation);
        // The servers may tell other nodes at once to copy the image from here. So this node needs all its content
        // before.
        if (await KeepAsync(manifest.References.Where(r => r.IsRequired), cancellation) is { Count: > 0 } lost)
            return lost;
        var request = new PutManifestRequest
        {
            User = user, Manifest = ClusterContent.Write(name, document.Digest, manifest), Tags = { tags },
        };
        var response = await storage.Servers.PutManifestAsync(request, cancellationToken: cancellation);
        return [.. response.Missing.Select(Digest.Parse)];
    }

    public async Task RemoveTagAsync(string tag, CancellationToken cancellation)
    {
        var request = new RemoveTagRequest { User = user, Repository = name, Name = tag };
        await storage.Servers.RemoveTagAsync(request, cancellationToken: cancellation);
    }

    public async Task<Digest?> RemoveManifestAsync(Digest digest, CancellationToken cancellation)
    {
        var request = new RemoveManifestRequest { User = user, Repository = name, Digest = digest.ToString() };
        var response = await storage.Servers.RemoveManifestAsync(request, cancellationToken: cancellation);
        return response.NeededBy.Length == 0 ? null : Digest.Parse(response.NeededBy);
    }

    private async Task<long?> FindAnywhereAsync(Digest digest, CancellationToken cancellation)
    {
        var request = new FindContentRequest { Digest = digest.ToString() };
        var found = await storage.Node.FindContentAsync(request, cancellationToken: cancellation);
        return found.Found ? found.Size : null;
    }

    private async Task StoreAsync(FetchedManifest document, CancellationToken cancellation)
    {
        var path = storage.NewUpload();
        try
        {
            await File.WriteAllBytesAsync(path, document.Content, cancellation);
            await StoreAsync(document.Digest, document.Content.Length, path, cancellation);
        }
        finally
        {
            File.Delete(path);
        }
    }

    private async Task StoreAsync(Digest digest, long size, string path, CancellationToken cancellation)
    {
        var request = new StoreContentRequest
        {
            Repository = name, Digest = digest.ToString(), Size = size, File = Path.GetFileName(path),
        };
        await storage.Node.StoreContentAsync(request, cancellationToken: cancellation);
    }

    /// <returns>The content that no node could send.</returns>
    private async Task<IReadOnlyList<Digest>> KeepAsync(
        IEnumerable<ContentReference> content, CancellationToken cancellation)
    {
        var request = new KeepContentRequest { Repository = name, Content = { content.Select(ClusterContent.Write) } };
        var response = await storage.Node.KeepContentAsync(request, cancellationToken: cancellation);
        return [.. response.Missing.Select(Digest.Parse)];
    }
}
