using Orchestrator.Engine.Images.Checking;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Images;

public sealed partial class ImageStore
{
    private readonly SharedWork<Digest, StoreFault> _repairs = new();

    /// <summary>
    /// Repairs an image if it is damaged. Missing files come from this machine's blobs, other machines or the registry.
    /// Concurrent calls for one image share the work.
    /// </summary>
    /// <returns>The complete image, from which containers can start.</returns>
    /// <exception cref="ContainerException">The image cannot be repaired. The message names a missing part and the
    /// reason.</exception>
    public async Task<StoredImage> CompleteAsync(StoredImage image, CancellationToken cancellation)
    {
        if (!image.IsDamaged)
            return image;
        var faults = new FaultList();
        await _repairs.RunAsync(
            image.Digest, faults, (all, stop) => RepairAsync(image.Digest, all, stop), cancellation);
        return FindIntact(image.Digest) ?? throw new ContainerException(
            $"image {NameOf(image)} is damaged on this machine{faults.Reason}");
    }

    /// <summary>Finds an image, and repairs it if it is damaged.</summary>
    /// <returns>The complete image, or null if it must be pulled.</returns>
    /// <exception cref="ContainerException">The image cannot be repaired, and it cannot be pulled again, because it
    /// comes from no registry.</exception>
    public async Task<StoredImage?> FindCompleteAsync(Digest digest, CancellationToken cancellation)
    {
        if (Find(digest) is not { } image)
            return null;
        try
        {
            return await CompleteAsync(image, cancellation);
        }
        catch (ContainerException) when (
            _catalog.Find(digest) is null or { Record.IsPullable: true } or { Record.MadeNames: null })
        {
            // The repair has failed, but the caller can pull the image, perhaps with another login for the registry.
            // Records of the first release do not tell whether a registry has the image, so the pull finds it out.
            return null;
        }
    }

    private async Task RepairAsync(Digest digest, IProgress<StoreFault> faults, CancellationToken cancellation)
    {
        if (FindIntact(digest) is not null || _catalog.Find(digest) is not { } image)
            return;
        await CheckWith(Tell).RepairAsync(image, cancellation);

        Task Tell(StoreFault fault)
        {
            faults.Report(fault);
            return Task.CompletedTask;
        }
    }

    private StoredImage? FindIntact(Digest digest) =>
        Find(digest) is { IsDamaged: false } image ? image : null;

    private static string NameOf(StoredImage image) =>
        image.References is [var name, ..] ? name : image.Digest.ToString();

    private sealed class FaultList : IProgress<StoreFault>
    {
        private volatile StoreFault? _first;

        /// <summary>The first part that could not be repaired, for an error message.</summary>
        public string Reason => _first is not { } fault ? ""
            : $": {(fault.Kind == StoreContent.Layer ? "unpacked layer" : "blob")} {fault.Digest} is "
                + $"{(fault.IsMissing ? "missing" : "damaged")}, and cannot be repaired: {fault.Failure}";

        public void Report(StoreFault value)
        {
            if (value.Failure is not null)
                _first ??= value;
        }
    }
}
