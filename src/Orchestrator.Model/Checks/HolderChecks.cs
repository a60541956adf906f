using Orchestrator.Model.Findings;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>A replica runs only on a node that has the paths which it reads. This finds the changes that leave it
/// without such a node, whether by an apply, a scale or a drain.</summary>
/// <param name="service">The service after the change.</param>
internal sealed class HolderChecks(ClusterState before, ClusterState after, Service service)
{
    public const string Remedy = "copy the files to another node, and apply the stack again";

    private Service? Old => before.Services.GetValueOrDefault(service.Id) is { Removing: false } old ? old : null;

    // Both states get the newest answers of the nodes, because an answer alone stops no replica.
    private List<DataHolders> Paths => field ??=
        [.. HeldData.Of(after, service.Stack, service.Spec).Where(data => DataPaths.IsPath(data.Name))];

    public static IEnumerable<ChangeFinding> Of(ClusterState before, ClusterState after) =>
        from service in after.Services.Values
        where service is { Removing: false, Stopped: false, Run: null }
        where after.Stacks.GetValueOrDefault(service.Stack)?.Holders.Count > 0
        let checks = new HolderChecks(before, after, service)
        from finding in checks.OfConstraints().Concat(checks.OfRoom())
        select finding;

    // A service whose constraints have never allowed a holder means a directory of its own.
    private IEnumerable<ChangeFinding> OfConstraints() =>
        from data in Old is { } old ? PathsOf(before, old) : []
        where !HeldData.NodesOf(after, service, data).Any()
        select Create(
            data.Name,
            $"service {service.Id} would start without the files of {MountedData.Describe(data.Name)}, because its "
            + "constraints allow no node that has them").Identify("constraints");

    private IEnumerable<ChangeFinding> OfRoom()
    {
        var lacking = CountLacking(after, service);
        if (lacking <= 0 || (Old is { } old && lacking <= CountLacking(before, old) && !ReplacesStrays(old)))
            return [];
        var paths = PathsOf(after, service).ConvertAll(data => data.Name);
        var problem = HomesOf(after, service).Count == 0
            ? $"service {service.Id} would start without some files, because no node has all of "
                + string.Join(", ", paths)
            : $"a replica of {service.Id} would wait, because no node with the files of "
                + $"{string.Join(" and ", paths.Select(MountedData.Describe))} can take it";
        return [Create(paths[0], problem).Identify("room")];
    }

    // A replica may run without the files, because an earlier release has placed it, or no node had them yet.
    private bool ReplacesStrays(Service old) => SpecDifference.ReplacesReplicas(old.Spec, service.Spec)
        && before.ReplicasOf(old.Id).All.Any(replica => replica.IsLive() && replica.IsPlaced()
            && !HomesOf(after, service).Exists(node => node.Id == replica.NodeId));

    private List<DataHolders> PathsOf(ClusterState state, Service version) => Paths.FindAll(data =>
        HeldData.MountedBy(version.Spec).Contains(data.Name) && HeldData.NodesOf(state, version, data).Any());

    private List<Node> HomesOf(ClusterState state, Service version) => PathsOf(state, version) is [var first, ..] paths
        ? [.. HeldData.NodesOf(state, version, first).Where(node => paths.TrueForAll(p => p.NodeIds.Contains(node.Id)))]
        : [];

    private long CountLacking(ClusterState state, Service version) => PathsOf(state, version).Count == 0 ? 0
        : version.Spec.Replicas - HomesOf(state, version).Sum(node => CountPlaces(state, version, node));

    private static long CountPlaces(ClusterState state, Service version, Node node)
    {
        var own = state.ReplicasOf(version.Id).All.Where(each => each.IsLive() && each.NodeId == node.Id).ToList();
        if (node.Availability != Availability.Active || !node.Answers())
            return node.IsDraining() ? 0 : own.Count;
        var (spec, room) = (version.Spec, new Candidate(state, node).Without(own));
        long[] limits =
        [
            Candidate.HostPortsOf(spec).Any() ? 1 : spec.Replicas,
            spec.MaxReplicasPerNode > 0 ? spec.MaxReplicasPerNode : spec.Replicas,
            spec.Reservations is { MemoryBytes: > 0 and var bytes } ? room.FreeMemoryBytes / bytes : spec.Replicas,
            spec.Reservations is { NanoCpus: > 0 and var cpus } ? room.FreeNanoCpus / cpus : spec.Replicas,
        ];
        return Math.Max(0, limits.Min());
    }

    private ChangeFinding Create(string path, string problem) =>
        new ChangeFinding(FindingKind.EmptyMount, path, problem, Remedy)
        {
            Stack = service.Stack, Service = service.Name,
        };
}
