using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Services;

/// <summary>Chooses the version to which an undo returns. Each server chooses when it applies the undo, so that an
/// automatic rollback cannot come in between. A change of this choice therefore needs a new format level.</summary>
internal static class VersionTargets
{
    /// <param name="version">The number that the user has named, or 0.</param>
    public static (ServiceVersion? Target, Refusal? Obstacle) Choose(Service service, int version, int level)
    {
        if (version == service.Version)
            return (null, Refuse.Conflict($"service {service.Id}: it is at version {version} already"));
        if (version == 0)
            return ChooseUsual(service, isCareful: level >= FormatLevel.Fifth);
        return service.History.LastOrDefault(kept => kept.Version == version) is { } named ? (named, null)
            : (null, Refuse.NotFound($"service {service.Id}: version {version} is not kept{ListKept(service)}"));
    }

    private static (ServiceVersion?, Refusal?) ChooseUsual(Service service, bool isCareful)
    {
        (ServiceVersion?, Refusal?) Conflict(string problem) =>
            (null, Refuse.Conflict($"service {service.Id}: {problem}{ListKept(service)}"));
        if (service.History.Count == 0)
            return (null, Refuse.NotFound($"service {service.Id}: it has no earlier version"));
        if (FindUsual(service) is not { } usual || (isCareful && Versions.FateOf(usual) == VersionFate.Failed))
            return Conflict("its earlier versions were undone or have failed; name one");
        return isCareful && WouldOnlyUndoRestart(service, usual)
            ? Conflict($"version {service.Version} is a restart of {usual.Version}; name an earlier one")
            : (usual, null);
    }

    // A second undo in a row returns the service to the version that the first undo has left, as in Swarm.
    private static ServiceVersion? FindUsual(Service service) =>
        service.FindLeftVersion() is { } left && Versions.FateOf(left) == VersionFate.Undone ? left
            : service.LastGood() ?? (service.History.Any(Versions.WasUndone) ? null : service.History[^1]);

    private static bool WouldOnlyUndoRestart(Service service, ServiceVersion to) =>
        !service.IsUnderWay() && to.Spec.Equals(service.Spec)
        && service.History.Any(other => other.HasWorked() && SpecDifference.ReplacesReplicas(other.Spec, service.Spec));

    private static string ListKept(Service service) => service.History.Count == 0 ? ""
        : $"; there are {string.Join(", ", service.History.Select(kept => kept.Version).Order())}";
}
