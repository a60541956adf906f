namespace Orchestrator.Oci.Registry;

/// <summary>Writes a blob's verified bytes into a file. It throws if the blob is missing or corrupt.</summary>
public delegate Task BlobSource(
    Descriptor blob, Stream destination, IProgress<long> progress, CancellationToken cancellation);
