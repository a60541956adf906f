using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Orchestrator.Oci.Registry;

namespace Orchestrator.Engine.Images;

public sealed partial class ImageStore
{
    /// <summary>Gets an image that a node has built, loaded or imported, from this machine's blobs and from other
    /// nodes. Docker Hub is not asked, because the name of such an image means a stranger's repository there.</summary>
    /// <exception cref="RegistryException">No node sends the image.</exception>
    public async Task<StoredImage> CopyAsync(
        ImageReference name, Digest digest, IProgress<PullProgress>? progress, CancellationToken cancellation)
    {
        if (await FindCompleteAsync(digest, cancellation) is { } present)
            return present;
        var asked = name.WithDigest(digest);
        var isPrivate = name.Registry != ImageReference.DefaultRegistry;
        var image = await _registry.ResolveAsync(asked, Platform.Current, Source, cancellation);
        // The name must stay with a newer image that a user has made here.
        var isTaken = _catalog.Find(name.ToString())?.Record.MadeNames?.ContainsKey(name.ToString()) == true;
        return await StoreAsync(
            image, isTaken ? [] : [name.ToString()], asked.ToString(), Source(Download), progress, cancellation,
            mark: record => record with { IsReleased = true });

        BlobSource Source(BlobSource download) => async (blob, destination, bytes, c) =>
        {
            var last = isPrivate ? download : Refuse;
            if (destination is MemoryStream && await _content.IsIntactAsync(blob, c))
                await destination.WriteAsync(await File.ReadAllBytesAsync(_content.PathOf(blob.Digest), c), c);
            else
                await (_share?.Invoke(digest, blob, destination, bytes, last, c) ?? last(blob, destination, bytes, c));
        };

        Task Download(Descriptor blob, Stream destination, IProgress<long> bytes, CancellationToken c) =>
            _registry.DownloadBlobAsync(asked, blob, destination, bytes, c);

        Task Refuse(Descriptor blob, Stream destination, IProgress<long> bytes, CancellationToken c) =>
            throw new RegistryException(RegistryFailure.Unreachable, asked, null,
                "it was made on a node, and is in no registry; start a node that has it, or build or load it again");
    }

    /// <summary>Notes that the cluster no longer needs this machine's copy of an image.</summary>
    public void Release(Digest digest) => _catalog.Change(digest, record => record with { IsReleased = true });

    /// <summary>Lists the images that later builds and deploys have left behind, the oldest first.</summary>
    public IReadOnlyList<StoredImage> ListObsolete() => [.. _catalog.ByLastUse(IsObsolete).Select(Stored)];

    // A loaded image stays while it has a name from its user, because it cannot be built again.
    private static bool IsObsolete(ImageRecord record) => record.IsBuilt
        ? record.IsReleased || record.References.Count == 0
        : record is { IsReleased: true, MadeNames: null or { Count: 0 } };
}
