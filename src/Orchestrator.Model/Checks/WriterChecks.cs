using Orchestrator.Model.Findings;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Finds data that would get a second writer from another stack, or whose writers would lose their locks.
/// </summary>
/// <param name="after">The state after the change.</param>
internal sealed class WriterChecks(
    StackChange stack, ClusterState after, ILookup<string, WrittenData> records, ChangeFacts facts)
{
    private const int MaxSlots = 100;

    private List<string> WrittenBefore => field ??=
        [.. StackChange.ServicesOf(stack.State, stack.Name).SelectMany(service => WrittenBy(stack.Name, service.Spec))];

    private List<(Service Service, string Data)> Foreign => field ??=
    [
        .. from other in after.Services.Values
           where other.Stack != stack.Name && other is { Removing: false, Run: null }
           from data in WrittenBy(other.Stack, other.Spec)
           select (other, data),
    ];

    public IEnumerable<ChangeFinding> Find() =>
        stack.Services.SelectMany(service => OfNewMounts(service.After).Concat(OfSandbox(service)))
            .Concat(stack.Services.SelectMany(OfSibling));

    private IEnumerable<ChangeFinding> OfSibling(ServiceChange service) =>
        from other in DatabaseFiles.MayBeServer(service.After) ? StackChange.ServicesOf(after, stack.Name) : []
        let shared = DatabaseFiles.FindShared(stack.Name, service.After, other.Spec)
        where shared is not null && !HaveShared(service.Before, stack.State.Services.GetValueOrDefault(other.Id))
        where after.Nodes.Values.Any(node =>
            NodeRules.Asks(service.After, node, after.Cluster) && NodeRules.Asks(other.Spec, node, after.Cluster))
        let names = new[] { service.After.Name, other.Name }.Order(StringComparer.Ordinal).ToList()
        select stack.Create(
            FindingKind.SecondWriter, names[0], shared.Volume,
            $"services {names[0]} and {names[1]} would both write to {shared.Describe()}, which destroys a database",
            "remove one of them, or give it a volume of its own").Identify(names[1]);

    private bool HaveShared(Service? one, Service? other) => one is { Removing: false } && other is { Removing: false }
        && DatabaseFiles.FindShared(stack.Name, one.Spec, other.Spec) is not null;

    private IEnumerable<ChangeFinding> OfNewMounts(ServiceSpec spec) =>
        from data in spec.VolumeOverlap ? [] : WrittenBy(stack.Name, spec)
        where !WrittenBefore.Exists(known => Covers(known, data))
        from other in Foreign
        where Covers(other.Data, data) || Covers(data, other.Data)
        let kind = KindOf(spec, data, other.Service)
        where kind is not null && WouldMeet(spec, other.Service, other.Data)
        select SecondWriter(kind, spec, data, other.Service);

    // Different services share a named volume on purpose, and often a path, such as that of media files.
    private FindingKind? KindOf(ServiceSpec spec, string data, Service other)
    {
        if (DatabaseFiles.IsSecondServer(stack.Name, spec, other, data))
            return FindingKind.SecondWriter;
        if (ExternalOf(spec).Contains(data))
            return null;
        if (IsTwin(spec, other) || HasHadThisName(other))
            return FindingKind.SecondWriter;
        return DataPaths.IsPath(data) && !IsOfOneRepository(data, other) ? FindingKind.Volumes : null;
    }

    private bool IsOfOneRepository(string path, Service other) =>
        DataPaths.IsWithin(path, DataPaths.GitRoot) && SharedPaths.AreSiblings(after, stack.Name, other.Stack);

    // A renamed stack keeps its home, which is also the usual home of a new stack with the old name.
    private bool HasHadThisName(Service other) =>
        after.Stacks.GetValueOrDefault(other.Stack)?.FormerNames.Contains(stack.Name) == true;

    private bool WouldMeet(ServiceSpec spec, Service other, string data)
    {
        bool Allows(ServiceSpec each, Node node) => NodeRules.Asks(each, node, after.Cluster);
        var copies = after.Volumes.GetValueOrDefault(data)?.Copies.Where(copy => copy.IsOf(other.Id)).ToList() ?? [];
        if (copies.Count == 0)
            return after.Nodes.Values.Any(node => Allows(spec, node) && Allows(other.Spec, node));
        return copies.Exists(copy => copy.IsOnlyHere()
            && (after.Nodes.GetValueOrDefault(copy.NodeId) is not { } node || Allows(spec, node))
            && (IsTwin(spec, other) || HasHadThisName(other) || !WasShared(copy, other))
            && !(copy.Filled && facts.IsEmpty(data, copy)));
    }

    // The stack may have been removed in between, so only the records tell that both have written at one time.
    private bool WasShared(VolumeCopy copy, Service other) => copy.Users.Any(own =>
        ServiceIds.StackOf(own.ServiceId) == stack.Name
        && copy.Users.Any(user => user.ServiceId == other.Id && user.UsedRevision < own.UsedRevision));

    private ChangeFinding SecondWriter(FindingKind kind, ServiceSpec spec, string data, Service other) => stack.Create(
        kind, spec.Name, data,
        $"service {spec.Name} would write to {MountedData.Describe(data)}, as service {other.Name} of stack "
        + $"{other.Stack} does, and two writers can destroy these files",
        IsTwin(spec, other) && !IsOfOneRepository(data, other)
            ? $"if only the name of the stack changes, first run `orc stack rename {other.Stack} {stack.Name}`"
            : DatabasePaths.AreWrittenBy(spec) ? "mount other data"
            : "mount other data, or add x-orc-volume-overlap if the services can share their files")
        .Identify(other.Stack);

    private IEnumerable<ChangeFinding> OfSandbox(ServiceChange service)
    {
        if (service is not { Before: { } before } || before.Spec.IsolationLevel() == Isolation.Sandbox)
            return [];
        return from data in WrittenData.Of(records[before.Id], before)
               where data.IsMounted && SandboxVolumes.IsShared(after, stack.Name, service.After, data.Volume.Name)
               where !facts.IsEmpty(data.Volume.Name, data.Copy)
               select stack.Create(
                   FindingKind.SharedLocks, before.Name, data.Volume.Name,
                   $"service {before.Id} would run in a sandbox, whose locks and appends do not count for the other "
                   + $"containers that use {data.Mount.Describe()}",
                   "give each of them files of its own first").Identify("");
    }

    private static bool IsTwin(ServiceSpec spec, Service other) =>
        spec.Name == other.Name && ServiceChange.HaveOneProgram(spec, other.Spec);

    private static bool Covers(string outer, string inner) =>
        outer == inner || (DataPaths.IsPath(outer) && DataPaths.IsWithin(inner, outer));

    private IEnumerable<string> ExternalOf(ServiceSpec spec) => spec.Container.Mounts.Where(mount => mount.External)
        .Select(mount => VolumeNames.OfSlot(stack.Name, spec, mount, 1)).OfType<string>();

    private static IEnumerable<string> WrittenBy(string stack, ServiceSpec spec) =>
        Enumerable.Range(1, spec.Container?.Mounts.Count > 0 ? Math.Clamp(spec.Replicas, 1, MaxSlots) : 0)
            .SelectMany(slot => MountedData.Of(stack, spec, slot).Where(mount => mount.IsWritable)
                .Select(mount => mount.Volume).Intersect(VolumeNames.Pinning(stack, spec, slot))).Distinct();
}
