using Orchestrator.Model.Findings;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Finds a database that moves to another stack of its repository. That takes two applies. The first one may
/// be a removal, or a database of its own, so only the second one stops.</summary>
internal sealed class MovedDatabaseChecks(StackChange stack, ChangeFacts facts)
{
    private ClusterState State => stack.State;

    private ProjectIdentity? Identity => stack.Put!.Project?.Identity;

    private bool IsSecondCopy => facts.NamedBy.Length == 0 && State.Stacks.Values
        .Any(other => other.Name != stack.Name && ProjectTraces.AreSame(other.Project?.Identity, Identity));

    public IEnumerable<ChangeFinding> Find() =>
        stack.IsReturn || (Identity is null && stack.Put!.Origin is null) ? [] : OfArrivals().Concat(OfDepartures());

    private IEnumerable<ChangeFinding> OfArrivals() =>
        from left in IsSecondCopy ? [] : ForeignData.Find(stack)
        let volume = left.Data.Volume
        where DatabaseFiles.IsDatabase(left.Heir, left.Empty) && left.Data.User.Targets.Contains(left.Empty.Target)
        where IsSibling(left.Stack, left.Project) && !VolumeNeeds.Of(State, volume, left.Data.Copy).Any()
        where left.HasFiles(facts)
        select stack.Create(
            FindingKind.OtherData, left.Heir.Name, volume.Name,
            $"service {left.Heir.Name} would begin empty, although {left.Data.User.ServiceId} of the same repository "
            + $"has left a database in {MountedData.Describe(volume.PresentName())}",
            $"if that database has moved here, first run `{AdviseRename(volume.PresentName(), left.Empty.Volume)}`")
            .Identify("arrival");

    private static string AdviseRename(string from, string to) =>
        $"orc volume rename {Need.Quote(from)} {Need.Quote(to)}"
        + (DataPaths.IsPath(from) || DataPaths.IsPath(to) ? " --stop" : "");

    private IEnumerable<ChangeFinding> OfDepartures() =>
        from old in stack.Leaving
        where old.Stack == stack.Name && DatabasePaths.AreWrittenBy(old.Spec)
        from twin in FindNewTwins(old)
        from data in WrittenData.Of(WrittenData.Index(State)[old.Id], old)
        where data.IsMounted && DatabaseFiles.IsDatabase(old.Spec, data.Mount) && !IsStillMounted(data)
        from next in MountedData.Of(twin.Stack, twin.Spec, data.Slot)
        where next.Target == data.Mount.Target && next.Volume != data.Volume.Name && !WasRestored(next.Volume)
        where !facts.IsEmpty(data.Volume.Name, data.Copy)
        select stack.Create(
            FindingKind.OtherData, old.Name, data.Volume.Name,
            $"the apply would remove service {old.Name}, and the new service {twin.Id} of the same repository has "
            + $"begun without its database in {data.Mount.Describe()}",
            "if that database moves there, first stop both, and copy it with `orc volume snapshot` and `orc volume "
            + "restore`").Identify("departure");

    // A database that is older than the last apply of this stack has run beside it, and so is another one.
    private IEnumerable<Service> FindNewTwins(Service old) =>
        from twin in State.Services.Values
        where twin is { Removing: false, Run: null } && twin.Stack != stack.Name && twin.Name == old.Name
        where twin.CreatedMs > State.Stacks[stack.Name].UpdatedMs && ServiceChange.HaveOneProgram(old.Spec, twin.Spec)
        where State.Stacks.GetValueOrDefault(twin.Stack) is { Preview: null } other
            && IsSibling(other.Name, ProjectTraces.Of(other))
        select twin;

    private bool IsStillMounted(WrittenData data) => stack.Staying
        .Any(spec => MountedData.Of(stack.Name, spec, data.Slot).Exists(mount => mount.Overlaps(data.Volume.Name)));

    private bool WasRestored(string volume) =>
        State.Volumes.GetValueOrDefault(volume)?.Copies.Any(copy => copy.RestoredRevision > 0) == true;

    // Pipelines remove the copies that they have named by a flag, and often leave their volumes.
    private bool IsSibling(string name, ProjectTrace other)
    {
        var known = State.Stacks.GetValueOrDefault(name);
        if (stack.Put!.Origin is { } run)
            return known?.Origins.Any(origin => origin.Source == run.Source) == true;
        var areNamedByFiles = facts.NamedBy.Length > 0 && other.NamedBy.Length > 0;
        if (ProjectTraces.AreSame(other.Identity, Identity))
            return areNamedByFiles && other.NamedBy != facts.NamedBy;
        return other.Identity is not null && ProjectTraces.HaveOneRepository(other.Identity, Identity!)
            && (known is not null || areNamedByFiles);
    }
}
