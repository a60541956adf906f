using Orchestrator.Model.State;

namespace Orchestrator.Model.Volumes;

/// <summary>Finds the services that cannot run with a volume on its new node. A restore may be the first of several
/// steps, so it only warns of them.</summary>
public static class MoveWarnings
{
    /// <param name="state">The state after the move.</param>
    public static IEnumerable<string> Of(ClusterState state, string name, Node target) =>
        from user in UsersOf(state, name, target)
        let step = FindNextStep(state, user.Service, user.Slot, target)
        where step is not null
        select $"{Describe(state, user.Service, name)} stays down until {step}";

    /// <summary>Returns why a move would only take a service down until its data has returned, or null. A stopped
    /// service can get other constraints before its start.</summary>
    public static string? FindObstacle(ClusterState state, string name, Node from, Node target) =>
        UsersOf(state, name, from).Select(user => user.Service).FirstOrDefault(service =>
            AskedSlots.Of(state, service).Count > 0 && !NodeRules.Allows(service, target, state.Cluster)) is { } bound
            ? $"the constraints of {Describe(state, bound, name)} exclude {target.Hostname}; change them in its file "
                + $"and deploy it, which moves volume {name}"
            : null;

    private static IEnumerable<(Service Service, int Slot)> UsersOf(ClusterState state, string name, Node node) =>
        from user in state.Volumes.GetValueOrDefault(name)?.On(node.Id)?.Users ?? []
        let service = state.Services.GetValueOrDefault(user.ServiceId)
        where service is { Removing: false, Run: null }
            && VolumeNames.Local(service.Stack, service.Spec, user.Slot).Contains(name)
        select (service, user.Slot);

    private static string Describe(ClusterState state, Service service, string name) =>
        service.Stack == state.Volumes[name].Stack ? service.Id : "a service of another stack";

    private static string? FindNextStep(ClusterState state, Service service, int slot, Node target)
    {
        if (!NodeRules.Allows(service, target, state.Cluster))
            return $"its constraints allow {target.Hostname}, or its data has followed them to another node";
        var isApart = VolumeNames.Local(service.Stack, service.Spec, slot)
            .Select(other => state.Volumes.GetValueOrDefault(other)?.Of(service.Id, slot))
            .Any(copy => copy is not null && copy.IsOnlyHere() && copy.NodeId != target.Id);
        return isApart ? $"its other volumes are on {target.Hostname}, too" : null;
    }
}
