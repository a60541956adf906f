using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Stacks;

/// <summary>Finds what the name in <c>orc debug</c> means.</summary>
internal static class DebugTargets
{
    /// <returns>The replica is null if the shell must be a copy of the service.</returns>
    public static (Service Service, Replica? Replica) Find(ClusterState state, string name, bool copies, long nowMs)
    {
        var service = Lookup.TryService(state, name);
        var replicas = service is null ? [Lookup.Replica(state, name, Lookup.IsRunning)]
            : state.ReplicasOf(service.Id).All.Where(each => DebugSpecs.IsSteady(each, nowMs)).ToList();
        service ??= Lookup.Service(state, replicas[0].ServiceId);
        if (service.Run is not null)
            throw Refusals.Invalid($"{service.Id} is a run; use `orc exec`, or name its job for a copy");
        var replica = replicas.Where(each => !copies && Lookup.IsRunning(each))
            .OrderBy(each => (each.Desired != DesiredState.DesiredRunning, each.Slot)).FirstOrDefault();
        return replica is { Spec.Container.Isolation: Isolation.Sandbox }
            ? throw Refusals.Precondition($"nothing can join the sandbox of {service.Id}; --copy starts a copy of it")
            : (service, replica);
    }
}
