using Orchestrator.Model;

namespace Orchestrator.Control.Volumes;

/// <summary>An archive, and the volume that gets its files.</summary>
/// <param name="NeededBytes">The room that the files need, or 0 if that is unknown.</param>
internal sealed record RestoredTar(RestorePlace Place, IAsyncEnumerable<VolumeData> Tar, long NeededBytes = 0)
{
    /// <summary>Reads the archive from its beginning once more. It is null for an upload, which comes once.</summary>
    public IAsyncEnumerable<VolumeData>? Again { get; init; }

    /// <summary>Returns the rest of a sentence whose subject is the first volume.</summary>
    public static string Describe(IReadOnlyList<RestoredTar> all) =>
        RestorePlace.Describe(all[0].Place.Node, [.. all.Select(each => each.Place.Volume)]);
}
