using Orchestrator.Oci;

namespace Orchestrator.Registry.Storing;

/// <summary>A repository, for the requests of one client. When the task of a change completes, the change is on the
/// disk.</summary>
internal interface IRepository
{
    string Name { get; }

    /// <summary>Returns the current content; null if there is no such repository.</summary>
    Task<RepositoryContent?> ReadAsync(CancellationToken cancellation);

    /// <summary>Returns the current content, with the given manifest if it exists. A cache returns only this
    /// manifest.</summary>
    /// <param name="reference">A tag or digest.</param>
    Task<RepositoryContent?> ReadAsync(string reference, CancellationToken cancellation) => ReadAsync(cancellation);

    /// <summary>Returns the tags in ordinal order, or null if the repository does not exist.</summary>
    async Task<IEnumerable<string>?> ListTagsAsync(CancellationToken cancellation) =>
        (await ReadAsync(cancellation))?.Tags.Keys;

    /// <summary>Returns the size of a blob, and keeps the blob for a client that is going to need it.</summary>
    /// <returns>Null if the repository does not have the blob.</returns>
    Task<long?> FindBlobAsync(Digest digest, CancellationToken cancellation);

    /// <summary>Returns the path of a file with a manifest or blob of the repository.</summary>
    Task<string> GetFileAsync(Digest digest, CancellationToken cancellation);

    /// <summary>Returns a blob that this machine still receives. Null: <see cref="GetFileAsync"/> returns its
    /// file.</summary>
    /// <param name="size">The size from <see cref="FindBlobAsync"/>.</param>
    Task<IArrivingBlob?> FindArrivingAsync(Digest digest, long size, CancellationToken cancellation) =>
        Task.FromResult<IArrivingBlob?>(null);

    /// <summary>Adds a blob that a client has sent. Its digest is verified.</summary>
    Task AddBlobAsync(Digest digest, Upload upload, CancellationToken cancellation);

    /// <summary>Adds a blob of another repository.</summary>
    /// <param name="from">The other repository; null for any.</param>
    /// <returns>False if the blob is not there.</returns>
    Task<bool> MountAsync(Digest digest, string? from, CancellationToken cancellation);

    /// <summary>Removes a blob, if no manifest needs it.</summary>
    /// <returns>The manifest that needs the blob; null if the blob was removed.</returns>
    Task<Digest?> RemoveBlobAsync(Digest digest, CancellationToken cancellation);

    /// <summary>Adds a manifest with tags.</summary>
    /// <returns>The missing content. If there is any, nothing was changed.</returns>
    Task<IReadOnlyList<Digest>> AddManifestAsync(
        FetchedManifest document, ManifestRecord manifest, IReadOnlyList<string> tags, CancellationToken cancellation);

    /// <summary>Removes a tag. Its manifest stays.</summary>
    Task RemoveTagAsync(string tag, CancellationToken cancellation);

    /// <summary>Removes a manifest and its tags, if no index needs it.</summary>
    /// <returns>The index that needs the manifest; null if the manifest was removed.</returns>
    Task<Digest?> RemoveManifestAsync(Digest digest, CancellationToken cancellation);
}
