using Orchestrator.Model.Fencing;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Services;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Finds the settings that will not work as their author expects.</summary>
internal sealed class SpecChecks(StackChange stack)
{
    private ClusterState State => stack.State;

    private bool IsPart => stack.Put?.Parts.Count > 0;

    /// <summary>All services of an apply count. Any other change concerns only those whose specs it edits.</summary>
    private StackSpec Examined => field ??= stack.Put is { } put && !IsPart ? put.Spec : new StackSpec
    {
        Name = stack.Name,
        Services =
        {
            stack.Services.Where(service => !service.After.Equals(service.Before?.Spec))
                .Select(service => service.After.WithoutDemands()),
        },
    };

    public IEnumerable<ChangeFinding> Find() => [.. FindNotes(), .. FindRefusals()];

    private IEnumerable<ChangeFinding> FindNotes() =>
    [
        .. RecordedPlatforms.Warnings(State, Examined), .. VolumeOwner.Warnings(State, stack.Put?.Spec ?? Examined),
        .. AuthServices.Warnings(State, Examined, stack.Staying), .. OfStoppedServices(),
        .. ChangeFinding.NotesOf(FindingKind.Volumes, StandbyRules.Warnings(Examined, State)),
        .. ChangeFinding.NotesOf(FindingKind.Nodes, IsolationFindings.Warnings(State, Examined)),
        .. ImportChecks.Of(State, Examined), .. OutageChecks.Of(State, Examined),
        .. DeviceVolumes.Warnings(Examined), .. OfOlderSiblings(), .. OpenPathChecks.Of(stack),
        .. DeviceChecks.Of(State, Examined),
        .. ChangeFinding.NotesOf(
            FindingKind.Outage,
            Examined.Services.Select(spec => LoneServer.WarnOfStable(State, spec)).OfType<string>()),
    ];

    // A return to an earlier version is the way out of trouble, so nothing refuses it here.
    private IEnumerable<ChangeFinding> FindRefusals() => stack.Put is null || stack.IsReturn ? [] :
    [
        .. ScaleObstacles.Of(State, Examined), .. DeviceVolumes.Errors(State, Examined),
        .. GlobalPlatforms.Errors(State, Examined), .. IsPart ? LabelChecks.OfSharedMiddlewares(State, Examined) : [],
    ];

    // A commit looks up the tag of a service that it edits, but not that of a worker with the same image.
    private IEnumerable<ChangeFinding> OfOlderSiblings() =>
        from edited in stack.Put?.Origin is null || stack.IsReturn ? [] : stack.Services
        let image = edited.After.Container
        where image.ImageDigest != edited.Before?.Spec.Container.ImageDigest
        from other in stack.Staying
        where other.Container.Image == image.Image && other.Container.ImageDigest != image.ImageDigest
        select new ChangeFinding(
            FindingKind.Images, other.Name,
            $"service {other.Name} keeps its digest of {image.Image}, while service {edited.After.Name} gets another",
            "give both `pull_policy: always` if each commit must update them");

    private IEnumerable<ChangeFinding> OfStoppedServices()
    {
        if (stack.Put?.IsEdit == true && StackChange.ServicesOf(State, stack.Name).Any(service => service.Stopped))
            yield return new ChangeFinding(
                FindingKind.KeptServices, "",
                $"stopped services stay stopped until you run `orc stack start {stack.Name}`");
    }
}
