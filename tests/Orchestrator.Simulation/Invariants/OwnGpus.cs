using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>Each replica has the GPUs that it asks for. A reserved GPU has one user, and any other has one stack.
/// </summary>
internal sealed class OwnGpus(SimulatedCluster cluster) : Invariant(cluster)
{
    public static bool Fit(IEnumerable<Replica> live, ServiceSpec spec, string stack, Node node) =>
        CountOf(spec) == 0 || CountOf(spec) <= TotalOf(node) - live
            .Where(other => other.Stack != stack || IsReserving(other.Spec) || IsReserving(spec))
            .SelectMany(other => other.Gpus).Distinct().Count();

    public override void Applied(ClusterState before, LogEntry entry)
    {
        foreach (var node in entry.State.Nodes.Values.Where(node => TotalOf(node) > 0))
        {
            var live = entry.State.ReplicasOn(node.Id).All.Values.Where(replica => replica.IsLive()).ToList();
            var odd = live.Find(each => each.Gpus.Distinct().Count(gpu => gpu < TotalOf(node)) != CountOf(each.Spec));
            if (odd is not null)
                throw Violation($"{odd.ServiceId} has the GPUs {odd.Gpus} of {node.Id}");
            foreach (var users in live.SelectMany(each => each.Gpus, (user, gpu) => (user, gpu))
                .GroupBy(each => each.gpu, each => each.user).Where(users => users.Count() > 1))
                if (users.Any(user => IsReserving(user.Spec) || user.Stack != users.First().Stack))
                    throw Violation($"GPU {users.Key} of {node.Id} is reserved twice");
        }
    }

    private static long TotalOf(Node node) => node.Description.GenericResources.GetValueOrDefault("gpu");

    private static bool IsReserving(ServiceSpec spec) => spec.Reservations?.Generic.ContainsKey("gpu") == true;

    private static long CountOf(ServiceSpec spec) => IsReserving(spec) ? spec.Reservations.Generic["gpu"]
        : spec.Container.Gpus.Split(',', StringSplitOptions.RemoveEmptyEntries).Length;
}
