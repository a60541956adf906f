using Orchestrator.Model.Previews;
using Orchestrator.Model.Status;

namespace Orchestrator.Model.Rehearsals;

/// <summary>The preview in which a stack is tried.</summary>
/// <param name="Volumes">Its volumes that get files of the parent.</param>
public sealed record Rehearsal(RehearsalKind Kind, string Name, StackSpec Spec, IReadOnlyList<PreviewVolume> Volumes)
{
    /// <summary>The services that decide the verdict. Others may need the outside to become healthy.</summary>
    public IReadOnlyList<string> Judged { get; init; } = [];

    /// <summary>The services that production knows as jobs. Their start says nothing, so their end is awaited.
    /// </summary>
    public IReadOnlyList<string> Jobs { get; init; } = [];

    public IReadOnlyList<string> SkippedJobs { get; init; } = [];

    /// <summary>Names the services and volumes that it lacks.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>The reason why its verdict would mean nothing, or null.</summary>
    public string? Obstacle { get; init; }

    /// <summary>Says that the backups lack data of a judged service, or is null.</summary>
    public string? Gap { get; init; }

    public string Stack => Spec.Name;

    public ServiceSpec? Check => Spec.Services.FirstOrDefault(service => service.Name == Spec.Preview.Check);

    public AppliedChange ChangeAt(ulong revision) => new AppliedChange(revision) { Judged = Judged, Completing = Jobs };

    /// <param name="livesMs">It counts only for a copy that stays. 0 means the usual life of the parent's previews.
    /// </param>
    public PutStack ToPut(string user, long livesMs = 0) => new PutStack
    {
        Spec = Spec, AppliedBy = user, SkippedJobs = { SkippedJobs }, ChecksVolumeNames = true,
        Preview = new PreviewOptions
        {
            Name = Name, LivesMs = Kind == RehearsalKind.Restore ? livesMs : PreviewLimits.DayMs,
        },
        PreviewData = new PreviewData { Rehearsal = Kind, Volumes = { Volumes } },
    };
}
