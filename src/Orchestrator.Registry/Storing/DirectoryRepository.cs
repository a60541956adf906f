using Orchestrator.Oci;
using Orchestrator.Oci.Content;

namespace Orchestrator.Registry.Storing;

/// <summary>A repository in a directory. It is made by the first push.</summary>
internal sealed class DirectoryRepository(string name, RepositoryList repositories, ContentStore store) : IRepository
{
    public string Name => name;

    public Task<RepositoryContent?> ReadAsync(CancellationToken cancellation) =>
        Task.FromResult(repositories.Find(name)?.Content);

    public Task<long?> FindBlobAsync(Digest digest, CancellationToken cancellation)
    {
        var file = new FileInfo(store.PathOf(digest));
        return Task.FromResult(repositories.Find(name)?.Use(digest) == true && file.Exists ? file.Length : (long?)null);
    }

    public Task<string> GetFileAsync(Digest digest, CancellationToken cancellation) =>
        Task.FromResult(store.PathOf(digest));

    public Task AddBlobAsync(Digest digest, Upload upload, CancellationToken cancellation)
    {
        using var hold = store.Hold([digest]);
        upload.Flush();
        store.AddFile(digest, upload.Path);
        repositories.Open(name).AddBlob(digest);
        return Task.CompletedTask;
    }

    public Task<bool> MountAsync(Digest digest, string? from, CancellationToken cancellation)
    {
        using var hold = store.Hold([digest]);
        var isKnown = from is null
            ? repositories.All.Any(r => r.Content.Blobs.ContainsKey(digest))
            : repositories.Find(from)?.Content.Blobs.ContainsKey(digest) == true;
        if (!isKnown || !File.Exists(store.PathOf(digest)))
            return Task.FromResult(false);
        repositories.Open(name).AddBlob(digest);
        return Task.FromResult(true);
    }

    public Task<Digest?> RemoveBlobAsync(Digest digest, CancellationToken cancellation) =>
        Task.FromResult(repositories.Find(name)?.RemoveBlob(digest));

    public Task<IReadOnlyList<Digest>> AddManifestAsync(
        FetchedManifest document, ManifestRecord manifest, IReadOnlyList<string> tags, CancellationToken cancellation)
    {
        using var hold = store.Hold([document.Digest]);
        store.Add(document);
        return Task.FromResult(repositories.Open(name).AddManifest(document.Digest, manifest, tags));
    }

    public Task RemoveTagAsync(string tag, CancellationToken cancellation)
    {
        repositories.Find(name)?.RemoveTag(tag);
        return Task.CompletedTask;
    }

    public Task<Digest?> RemoveManifestAsync(Digest digest, CancellationToken cancellation) =>
        Task.FromResult(repositories.Find(name)?.RemoveManifest(digest));
}
