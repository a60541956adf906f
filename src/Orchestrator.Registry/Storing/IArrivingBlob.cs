namespace Orchestrator.Registry.Storing;

/// <summary>A blob that this machine still receives. Clients can read it meanwhile.</summary>
internal interface IArrivingBlob : IDisposable
{
    /// <summary>Sends a part of the blob, and waits for content that has not arrived yet.</summary>
    /// <returns>False if the rest of the part does not arrive.</returns>
    Task<bool> SendAsync(Stream to, ByteRange part, CancellationToken cancellation);
}
