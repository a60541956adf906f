using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Validation;

/// <summary>Checks that a service with <c>x-orc-identity: stable</c> uses no setting that is impossible with
/// it.</summary>
internal static class IdentityCheck
{
    public static IEnumerable<string> Errors(StackSpec stack, ServiceSpec service)
    {
        if (service.FenceAfterMs is not 0 and (< StableIdentity.FenceAfterMsMin or > StableIdentity.FenceAfterMsMax))
            yield return $"x-orc-fence-after is {Amount.Seconds(service.FenceAfterMs)}; it must be 10 s to 24 hours";
        if (!service.StableIdentity)
            yield break;
        if (service.Mode != ServiceMode.Replicated || service.IsScheduled())
            yield return "x-orc-identity: stable needs mode replicated: other kinds of services have no lasting slots";
        if (service.Update?.Order == RolloutOrder.StartFirst || service.Rollback?.Order == RolloutOrder.StartFirst)
            yield return "x-orc-identity: stable excludes order start-first, with which two replicas of a slot would run; leave the order out";
        if (service.Update?.BlueGreen == true)
            yield return "x-orc-identity: stable excludes x-orc-blue-green, with which two replicas of a slot would run; leave one of them out";
        foreach (var other in stack.Services.Where(s => IsNameOfSlot(service.Name, s.Name)))
            yield return $"x-orc-identity: stable gives its replicas names such as {StableIdentity.HostnameOf(service.Name, 1)}, which the service {other.Name} has; rename one of them";
    }

    private static bool IsNameOfSlot(string service, string name) =>
        name.StartsWith(service + "-", StringComparison.OrdinalIgnoreCase) && name.Length > service.Length + 1 && name.AsSpan(service.Length + 1).IndexOfAnyExceptInRange('0', '9') < 0;
}
