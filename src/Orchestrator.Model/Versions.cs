namespace Orchestrator.Model;

/// <summary>Judges the versions of a service. No other code interprets the stored <c>Good</c> and <c>Undone</c>.
/// </summary>
public static class Versions
{
    /// <summary>Returns the fate of an earlier version.</summary>
    public static VersionFate FateOf(ServiceVersion version) => version switch
    {
        { Good: true } => version.Undone ? VersionFate.Undone : VersionFate.Good,
        { Message.Length: > 0 } => VersionFate.Failed,
        _ => VersionFate.Starting,
    };

    /// <summary>Returns the fate of the current version. Only its replicas can tell that it has served.</summary>
    public static VersionFate FateOf(Service service, params IEnumerable<Replica> replicas) => service.Rollout switch
    {
        { Good: true } => VersionFate.Good,
        { State: RolloutState.RolloutComplete } done =>
            done.Message.Length == 0 || service.IsRollback() ? VersionFate.Good : VersionFate.Failed,
        _ when replicas.Any(replica => replica.SpecRevision == service.SpecRevision && HasServed(replica)) =>
            VersionFate.HasServed,
        _ => service.IsPausedByFailure() ? VersionFate.Failed : VersionFate.Starting,
    };

    public static bool HasWorked(this ServiceVersion? version) =>
        version is not null && FateOf(version) is VersionFate.Good or VersionFate.Undone;

    /// <summary>Returns the version to which the cluster rolls back.</summary>
    public static ServiceVersion? LastGood(this Service service) =>
        service.History.LastOrDefault(version => FateOf(version) == VersionFate.Good);

    /// <summary>Returns the newest earlier version that has worked, even if a person has taken it back.</summary>
    public static ServiceVersion? LastWorking(this Service service) => service.History.LastOrDefault(HasWorked);

    /// <summary>Returns whether the current version was good before its present rollout began.</summary>
    public static bool WasGoodBefore(this Service service) => service.Rollout is { Good: true };

    /// <summary>Returns whether a person has taken the version back, whether it was good or not.</summary>
    public static bool WasUndone(this ServiceVersion version) => version.Undone;

    /// <summary>Returns the version that the cluster has just rolled back by itself, unless an undo has followed.
    /// </summary>
    public static ServiceVersion? FindRolledBackVersion(this Service service) =>
        service.FindLeftVersion() is { Undone: false } left && FateOf(left) == VersionFate.Failed ? left : null;

    /// <summary>Returns the version from which the service has just gone back, or null.</summary>
    public static ServiceVersion? FindLeftVersion(this Service service) =>
        service.History is [.., var left] && service.Rollout?.RolledBack == left.Version ? left : null;

    // A program that crashes at each start also runs for a moment.
    private static bool HasServed(Replica replica) =>
        replica.Observed.Health == Health.Healthy || (replica.IsServing() && replica.FailuresInRow == 0);
}
