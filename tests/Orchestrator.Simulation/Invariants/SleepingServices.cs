using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Faults;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;

namespace Orchestrator.Simulation.Invariants;

/// <summary>No service falls asleep under a request, a waiting request wakes it, and an unused one sleeps.</summary>
internal sealed class SleepingServices(SimulatedCluster cluster) : Invariant(cluster)
{
    private const long WakeMs = 10_000;

    // The leader does not wait for a node that is down or unknown, and may have decided just before its return.
    private readonly Dictionary<string, ulong> _lastAbsence = [];

    public override void Applied(ClusterState before, LogEntry entry)
    {
        if (!Cluster.Sleeps)
            return;
        foreach (var machine in Cluster.Machines)
            if (before.Nodes.GetValueOrDefault(machine.Name) is null or { Status: NodeStatus.NodeDown })
                _lastAbsence[machine.Name] = entry.Revision;
        foreach (var service in entry.State.Services.Values.Where(service => service.IsAsleep()))
            if (before.Services.GetValueOrDefault(service.Id) is { } earlier && !earlier.IsAsleep())
                CheckUnused(earlier);
    }

    public override void Check()
    {
        foreach (var machine in Cluster.Machines.Where(_ => Cluster.Sleeps))
        {
            if (SleepStory.IsGentle(Cluster) && machine.Routes.Failures is [var failure, ..])
                throw Violation($"{machine.Name}: {failure}");
            if (IsHeard(machine) && machine.Routes.Open.FirstOrDefault(IsIgnored) is { } request)
                throw Violation($"{request.ServiceId} sleeps on, although a request waits on {machine.Name}");
        }
    }

    public override IEnumerable<string> Unsettled() =>
        from service in Cluster.Log.Newest.Services.Values
        where SleepStory.IsGentle(Cluster) && !service.IsAsleep() && Cluster.Agents.Any()
        select $"{service.Id} is unused, but does not sleep";

    private void CheckUnused(Service drowsy)
    {
        foreach (var machine in Cluster.Machines.Where(machine => _lastAbsence[machine.Name] < drowsy.Sleep.Revision))
            if (machine.Routes.Open.Any(request => request.ServiceId == drowsy.Id && request.ReplicaId is not null))
                throw Violation($"{drowsy.Id} falls asleep under a request of {machine.Name}");
    }

    private bool IsHeard(SimulatedMachine machine) => machine.IsInContact(WakeMs) && Cluster.Network.IsWhole
        && Cluster.Time.NowMs - Cluster.Network.ChangedMs > WakeMs;

    private bool IsIgnored(SimulatedRequest request) =>
        request.ReplicaId is null && Cluster.Time.NowMs - request.ArrivedMs > WakeMs
        && Cluster.Log.Newest.Services.GetValueOrDefault(request.ServiceId)?.IsAsleep() == true;
}
