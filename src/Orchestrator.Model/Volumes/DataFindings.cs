using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Reports the volumes whose services wait until a user has chosen a copy.</summary>
public static class DataFindings
{
    public static IEnumerable<Finding> Of(ClusterState state) =>
        from volume in state.Volumes.Values
        let doubt = volume.Copies.Select(copy => DataRules.WhyNotStart(state, volume, copy))
            .FirstOrDefault(obstacle => obstacle is { NeedsDecision: true })
        where doubt is not null
        select new Finding
        {
            Subject = "volume", Part = "doubt", About = volume.Name, Stack = volume.Stack, Problem = doubt.Problem,
            Remedy = doubt.Remedy,
        };
}
