using Orchestrator.Model.State;

namespace Orchestrator.Model.Services;

/// <summary>Implements <c>restart: true</c> of depends_on: after a service was updated, the services that depend on it
/// are replaced, too. Crashes and automatic rollbacks are not treated as updates.</summary>
internal static class DependencyRestart
{
    /// <summary>Starts a new version with an unchanged spec for each dependent service, so that its replicas are
    /// replaced. Services whose current version has no running replica are skipped, because there is nothing to
    /// restart.</summary>
    public static void Follow(Draft draft, string serviceId)
    {
        if (draft.Service(serviceId) is not { Removing: false, History.Count: > 0 } updated || (updated.IsRollback() && updated.Rollout.Message.Length > 0))
            return;
        foreach (var service in draft.Services.Where(s => s.Run is null && !s.Removing && s.Stack == updated.Stack && Asks(s, updated.Name)).ToList())
            if (draft.ReplicasOf(service.Id).All.Any(r => r.IsLive() && r.State() >= ReplicaState.Starting && r.SpecRevision == service.SpecRevision))
            {
                var next = service.Clone();
                Rollouts.Restart(next, draft);
                draft.Put(next);
            }
    }

    /// <summary>Returns the reason why the service is not updated yet, such as "waits for db: its update". It waits for
    /// updates of its dependencies, because it would be replaced a second time after them. Returns null if there is no
    /// reason to wait.</summary>
    public static Explanation? WaitsFor(ClusterState state, Service service)
    {
        foreach (var dependency in service.Spec.DependsOn.Where(d => d.Restart))
            if (state.Services.GetValueOrDefault(ServiceIds.Of(service.Stack, dependency.Service))
                is { Removing: false, History.Count: > 0 } needed && needed.IsUnderWay())
                return Explanation.Dependency(needed.Name, "its update");
        return null;
    }

    private static bool Asks(Service service, string dependency) => service.Spec.DependsOn.Any(d => d.Restart && d.Service == dependency);
}
