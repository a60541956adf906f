using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>A move may be the first of several steps, so it is not refused if services must wait for the next one.
/// </summary>
public static class MoveWarnings
{
    /// <param name="state">The state after the move.</param>
    public static IEnumerable<string> Of(ClusterState state, string name, Node target) =>
        from user in state.Volumes.GetValueOrDefault(name)?.On(target.Id)?.Users ?? []
        let service = state.Services.GetValueOrDefault(user.ServiceId)
        where service is { Removing: false, Run: null }
            && VolumeNames.Tying(service.Stack, service.Spec, user.Slot).Contains(name)
        let step = FindNextStep(state, service, user.Slot, target)
        where step is not null
        let who = service.Stack == state.Volumes[name].Stack ? service.Id : "a service of another stack"
        select $"{who} stays down until {step}";

    private static string? FindNextStep(ClusterState state, Service service, int slot, Node target)
    {
        if (!NodeRules.Allows(service, target, state.Cluster))
            return $"its constraints allow {target.Hostname}, or its data has followed them to another node";
        var isApart = VolumeNames.Tying(service.Stack, service.Spec, slot)
            .Select(other => state.Volumes.GetValueOrDefault(other)?.Of(service.Id, slot))
            .Any(copy => copy is not null && copy.IsOnlyHere() && copy.NodeId != target.Id);
        return isApart ? $"its other volumes are on {target.Hostname}, too" : null;
    }
}
