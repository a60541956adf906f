using Orchestrator.Model.Backups;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Services;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Checks;

/// <summary>Says what a rollback does to data, and names the jobs and guards that it leaves alone.</summary>
/// <param name="after">The state after the change.</param>
internal sealed class ReturnChecks(StackChange stack, ClusterState after, ChangeFacts facts)
{
    public IEnumerable<ChangeFinding> Find() => [.. OfPrograms(), .. OfJobs(), .. OfGuards()];

    // The plan for the return of a whole stack has its own notes.
    private IEnumerable<ChangeFinding> OfGuards() =>
        from service in stack is { IsReturn: true, Put: null } ? stack.Services : []
        from earlier in service.Before?.History ?? []
        where earlier.Version == after.Services[service.Before!.Id].Version
        from kept in RouteGuards.DescribeKept(earlier.Spec, service.After)
        select new ChangeFinding(FindingKind.Rollback, service.After.Name, kept, RouteGuards.Remedy);

    private IEnumerable<ChangeFinding> OfJobs() =>
        from service in stack is { IsReturn: true, Put: null } ? stack.Services : []
        where after.Services[service.Before!.Id] is { Rollout.Skipped: true } next
            && next.Version != service.Before.Version
        select new ChangeFinding(
            FindingKind.Rollback, service.After.Name, DataGuards.DescribeSkip(stack.Name, service.After.Name));

    private IEnumerable<ChangeFinding> OfPrograms() =>
        from service in stack.IsReturn && !facts.RestoresData ? stack.Services : []
        where service.Before is { } before && DataGuards.WouldDowngrade(stack.State, before, service.After)
        select new ChangeFinding(
            FindingKind.Rollback, service.After.Name,
            $"service {service.After.Name} starts an earlier image on data that its present one may have converted",
            "if it cannot read that data, "
                + (IsSaved ? $"run {DataSaves.CommandFor(stack.Name)}" : "restore a backup"));

    private bool IsSaved => stack.State.Histories.GetValueOrDefault(stack.Name) is { } history
        && SavedMoment.Choose(history.Applies, 0).Moment is not null;
}
