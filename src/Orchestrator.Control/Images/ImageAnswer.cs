namespace Orchestrator.Control.Images;

/// <summary>The image of a service, or the reason why there is none.</summary>
/// <param name="Digest">The digest of the image.</param>
/// <param name="Volumes">The paths that the image declares as volumes, and at which the service has no
/// mount.</param>
internal sealed record ImageAnswer(string Digest, IEnumerable<string> Volumes)
{
    /// <summary>
    /// A warning for the user, as the end of a sentence that begins with the image's name. Null if there is none.
    /// </summary>
    public string? Warning { get; init; }

    /// <summary>True if the registry may have a newer image for the tag, but could not be asked.</summary>
    public bool MayBeStale { get; init; }

    /// <summary>
    /// The reason why the image cannot be used, or null. If there is a reason, the whole stack is refused.
    /// </summary>
    public string? Error { get; init; }

    /// <summary>The platforms of the image; empty if they are unknown.</summary>
    public IReadOnlyList<string> Platforms { get; init; } = [];
}
