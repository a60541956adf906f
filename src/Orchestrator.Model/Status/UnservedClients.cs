namespace Orchestrator.Model.Status;

/// <summary>Words a service that counts as up, although it serves nobody. An apply succeeds then, and
/// `orc status` reports an outage.</summary>
internal static class UnservedClients
{
    public const string Ended =
        "its program has ended with exit code 0, and its restart policy does not start it again";

    public static string AdviseRestart(Service service) =>
        $"run `orc rollout restart {service.Id}`, and set `restart: always`";

    /// <summary>Returns the warning of an apply, or an empty text.</summary>
    /// <param name="ended">The number of slots whose program has ended.</param>
    public static string Warn(ServiceStatus status, int ended)
    {
        var service = status.Service;
        if (status is { Asked: 0, Serving: 0, Service.Spec.Mode: ServiceMode.Global }
            && (HasClients(service.Spec) || status.Away > 0))
            return $"{service.Id} is down: no active node can run it; `orc status` says why";
        if (!HasClients(service.Spec))
            return "";
        var state = status.Serving == 0 ? "is down" : $"serves with only {status.Serving} of {status.Asked} replicas";
        return ended == 0 ? "" : $"{service.Id} {state}: {Ended}; {AdviseRestart(service)}";
    }

    /// <summary>Returns the warning for a program that ends with 0 and starts again, or an empty text.</summary>
    /// <param name="loops">True if it ends so often that its starts are delayed.</param>
    public static string WarnOfRestarts(ServiceStatus status, bool loops) =>
        status.Serving > 0 || !(loops || HasClients(status.Service.Spec)) ? ""
            : $"{status.Service.Id} is down: its program has ended with exit code 0, and waits for its next start";

    private static bool HasClients(ServiceSpec spec) => !spec.IsScheduled() && spec.Ports.Count + spec.Http.Count > 0;
}
