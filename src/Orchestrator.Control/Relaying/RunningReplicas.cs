using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Relaying;

/// <summary>Finds running replicas by the names that users give.</summary>
internal static class RunningReplicas
{
    public static Replica FindOne(ClusterState state, string name)
    {
        var replica = Lookup.Replica(state, name, Lookup.IsRunning);
        RefuseIfAsleep(state.Services.GetValueOrDefault(replica.ServiceId));
        return Lookup.IsRunning(replica) ? replica : throw Refusals.Precondition(
            $"replica {replica.Service}.{replica.Slot} ({replica.Id}) is not running: it is "
            + replica.State().ToString().ToLowerInvariant());
    }

    /// <summary>Finds one replica, or all running replicas of a service. Those that are not being stopped come
    /// first.</summary>
    public static IReadOnlyList<Replica> Find(ClusterState state, string name)
    {
        if (Lookup.TryService(state, name) is not { } service)
            return [FindOne(state, name)];
        RefuseIfAsleep(service);
        var running = Lookup.ReplicasOf(state, service).Where(Lookup.IsRunning)
            .OrderBy(r => r.Desired != DesiredState.DesiredRunning).ThenBy(r => r.Slot).ToList();
        return running.Count > 0 ? running
            : throw Refusals.Precondition($"service '{name}' has no running replica; `orc ps` says why");
    }

    private static void RefuseIfAsleep(Service? service)
    {
        if (service?.IsAsleep() == true)
            throw Refusals.Precondition($"service {service.Id} sleeps; first run `orc service wake {service.Id}`");
    }
}
