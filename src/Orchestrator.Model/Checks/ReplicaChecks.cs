using Orchestrator.Model.Findings;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>Finds replicas that must not or cannot share the files which they mount under one name.</summary>
/// <param name="after">The state after the change.</param>
internal sealed class ReplicaChecks(StackChange stack, ClusterState after)
{
    public IEnumerable<ChangeFinding> Find() =>
        stack.Services.SelectMany(service => OfLimitPerNode(service).Concat(OfDatabase(service)).Take(1));

    /// <summary>Names the services whose replicas see different files under one name.</summary>
    public static IEnumerable<Finding> FindSplit(ClusterState state) =>
        from service in state.Services.Values
        where service is { Removing: false, Run: null, Spec.Replicas: > 1 }
        from volume in CommonVolumes.Of(state, service.Stack, service.Spec)
        let copies = CommonVolumes.CopiesOf(state, service.Id, service.Spec, volume)
        where copies.Count > 1
        select new Finding
        {
            Subject = FindingKind.SplitData.Name, Stack = service.Stack, About = volume,
            Problem = $"the replicas of {service.Id} see different files in {MountedData.Describe(volume)}, which is "
                + $"on {string.Join(", ", copies.Select(copy => FindingText.HostnameOf(state, copy)))}",
            Remedy = "if each replica needs its own files, add `x-orc-identity: stable`; otherwise bring all files "
                + "into one copy, and then remove the others with `orc volume rm --force VOLUME --node NODE`",
        };

    // A stable identity gives each replica a volume, but no directory of the node.
    private static string AdviseOwnFiles(string volume) => DataPaths.IsPath(volume)
        ? "put {{.Task.Slot}} into the path for a directory each" : "add `x-orc-identity: stable` for a volume each";

    private IEnumerable<ChangeFinding> OfLimitPerNode(ServiceChange service) =>
        from volume in service.After.MaxReplicasPerNode > 0 && IsWidened(service)
            ? CommonVolumes.Of(stack.State, stack.Name, service.After) : []
        where service.After.MaxReplicas() > service.After.MaxReplicasPerNode * CountNodes(service.After, volume)
        select stack.Create(
            FindingKind.SplitData, service.After.Name, volume,
            $"all replicas of service {service.After.Name} run on the node of {MountedData.Describe(volume)}, but "
            + $"max_replicas_per_node allows only {service.After.MaxReplicasPerNode} there",
            $"remove that limit, or {AdviseOwnFiles(volume)}"
            + (DataPaths.IsPath(volume) || DatabasePaths.AreWrittenBy(service.After) ? ""
                : "; with `x-orc-shared: true` on the volume, replicas on several nodes see the same files"));

    private static bool IsWidened(ServiceChange service) => Grows(service)
        || service.Before?.Spec.MaxReplicasPerNode != service.After.MaxReplicasPerNode
        || !service.Before.Spec.Container.Mounts.Equals(service.After.Container.Mounts);

    // Files without a user get a slot each, as those that have come from the machines of a Swarm.
    private int CountNodes(ServiceSpec spec, string volume) => Math.Max(
        1,
        CommonVolumes.CopiesOf(stack.State, ServiceIds.Of(stack.Name, spec.Name), spec, volume).Count
        + (after.Volumes.GetValueOrDefault(volume)?.Copies
            .Count(copy => copy is { Filled: true, LeftBehind: false, Users.Count: 0 }) ?? 0));

    // A service that has had these servers before is not asked again, because each release would otherwise stop.
    private IEnumerable<ChangeFinding> OfDatabase(ServiceChange service) =>
        from data in FindShared(service.After)
        where Grows(service) || !FindShared(service.Before?.Spec).Contains(data)
        select stack.Create(
            FindingKind.SecondWriter, service.After.Name, "",
            $"two replicas of service {service.After.Name} could write to {data.Describe()}, which destroys a database",
            service.After.VolumeOverlap ? "leave x-orc-volume-overlap out"
                : $"keep one replica, or {AdviseOwnFiles(data.Volume)}").Identify("");

    /// <summary>Returns the files of a database that two replicas of the service may write at the same time.</summary>
    private IEnumerable<MountedData> FindShared(ServiceSpec? spec)
    {
        if (spec is null || spec is { VolumeOverlap: true, Job: not null })
            return [];
        var first = MountedData.Of(stack.Name, spec, 1);
        if (spec.VolumeOverlap)
            return first.Where(data => DatabaseFiles.IsDatabase(spec, data));
        if (spec.MaxReplicas() < 2 || spec.Mode != ServiceMode.Replicated)
            return [];
        var second = MountedData.Of(stack.Name, spec, 2);
        return DatabaseFiles.FindWritten(spec, first, second).Intersect(second).Where(data => !IsApart(spec, data));
    }

    // With one replica for each node, only a file server or a shared disk brings two of them together.
    private static bool IsApart(ServiceSpec spec, MountedData data) => spec.MaxReplicasPerNode == 1
        && spec.Container.Mounts.Any(mount => DataPaths.Normalize(mount.Target) == data.Target
            && mount.KindOf() is not (MountKind.RemoteVolume or MountKind.BlockDevice or MountKind.SharedPath));

    private static bool Grows(ServiceChange service) =>
        service.After.MaxReplicas() > Math.Max(1, service.Before?.Spec.MaxReplicas() ?? 0);
}
