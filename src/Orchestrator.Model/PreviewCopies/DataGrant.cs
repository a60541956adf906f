using Orchestrator.Model.Policies;
using Orchestrator.Model.State;

namespace Orchestrator.Model.PreviewCopies;

/// <summary>The data that a preview has after an apply.</summary>
/// <param name="Volumes">The volumes that are copied, or were copied before.</param>
/// <param name="Error">The reason why the apply is refused, or null.</param>
public sealed record DataGrant(IReadOnlyList<PreviewVolume> Volumes, IReadOnlyList<string> Warnings, string? Error)
{
    public const int VolumesMost = 100;

    public static DataGrant Decide(ClusterState state, StackSpec spec, bool noData, bool isUntrusted)
    {
        var parent = state.Stacks.GetValueOrDefault(PreviewNames.RootOf(spec.Name))?.Spec ?? new StackSpec();
        var (volumes, warnings) = new CopiedVolumes(state, parent, spec).Find();
        var known = state.Stacks.GetValueOrDefault(spec.Name)?.PreviewData;
        if (known is not null && !known.AwaitsCopy())
            return known.Volumes.Count == 0 ? None() : Keep(state, spec, known, volumes, noData || isUntrusted);
        if (noData || isUntrusted || volumes.Count + warnings.Count == 0)
            return None();
        if (!DataPermits.Allow(state.Accounts, spec.Name, DataPermits.Data))
            return None($"the preview begins without data; the owner of {parent.Name} can allow copies with "
                + $"`orc stack allow {parent.Name} {DataPermits.Data}`");
        if (FindMissingJob(state, spec) is { } missing)
            return None($"the preview begins without data, because {missing}");
        return volumes.Count > VolumesMost
            ? Refused($"the preview would get {volumes.Count} volumes, and {VolumesMost} are the most; add --no-data")
            : new DataGrant(volumes, warnings, null);
    }

    /// <summary>Adapts the spec to this data, and returns the record for its apply.</summary>
    public PreviewData Shape(StackSpec spec)
    {
        if (Volumes.Count == 0)
            CleaningJobs.Drop(spec);
        var job = CleaningJobs.Find(spec)?.Name ?? "";
        // A port in host mode opens with its replica, so it could wait neither for the job nor for a permit.
        foreach (var port in spec.Services.SelectMany(service => service.Ports))
            port.Mode = PortMode.Ingress;
        return new PreviewData { Volumes = { Volumes }, Clean = job };
    }

    private static DataGrant Keep(
        ClusterState state, StackSpec spec, PreviewData known, IEnumerable<PreviewVolume> possible, bool mustLackData)
    {
        var removal = $"`orc preview rm {spec.Name}`";
        if (mustLackData)
            return Refused($"preview {spec.Name} has a copy of its parent's data; remove it first with {removal}");
        if (!DataPermits.Allow(state.Accounts, spec.Name, DataPermits.Data))
            return Refused($"preview {spec.Name}: {PreviewGates.DescribeWithdrawal(spec.Name)}");
        if (known.Phase == PreviewDataPhase.Cleaning && FindMissingJob(state, spec) is { } missing)
            return Refused($"the data of preview {spec.Name} is not clean yet, and {missing}");
        var late = possible.Where(volume => !state.Volumes.ContainsKey(volume.Name)).Select(volume =>
            $"volume {volume.Name} begins empty, because only a new preview gets data; {removal} lets it begin anew");
        return new DataGrant(known.Volumes, [.. late], null);
    }

    // A branch from before the job was added must not show the data as it is.
    private static string? FindMissingJob(ClusterState state, StackSpec spec) =>
        new[] { spec, state.Stacks.GetValueOrDefault(PreviewNames.RootOf(spec.Name))?.Spec }
            .Select(each => each?.Preview?.Clean).FirstOrDefault(name => name is { Length: > 0 }) is { } job
        && CleaningJobs.Find(spec) is null ? $"this file lacks the job {job}, which must clean the data" : null;

    private static DataGrant None(params IReadOnlyList<string> warnings) => new DataGrant([], warnings, null);

    private static DataGrant Refused(string error) => new DataGrant([], [], error);
}
