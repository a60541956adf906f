using Orchestrator.Model;

namespace Orchestrator.Agent.Networking;

/// <summary>Decides which replicas of a service with <c>x-orc-sleep</c> get new clients.</summary>
internal static class SleepingBackends
{
    /// <summary>
    /// Removes the replicas that will stop. While the service wakes, it also removes those that are not healthy yet,
    /// because the client that has woken a database must not hear that it is still starting.
    /// </summary>
    public static ServiceEndpoint Remove(ServiceEndpoint endpoint)
    {
        if (endpoint.SleepState?.Phase is not (SleepPhase.Drowsy or SleepPhase.Asleep or SleepPhase.Waking))
            return endpoint;
        var rest = endpoint.Clone();
        foreach (var network in rest.Networks)
        {
            network.Starting.Clear();
            if (endpoint.SleepState.Phase != SleepPhase.Waking)
                network.Backends.Clear();
        }
        return rest;
    }
}
