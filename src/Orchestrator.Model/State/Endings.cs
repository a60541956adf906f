namespace Orchestrator.Model.State;

/// <summary>Decides how a replica ends that a user's command has stopped or replaced, and who gets its files.</summary>
public static class Endings
{
    public const long MaxStopMs = 24 * 3_600_000;

    /// <summary>Returns the operation that follows the stop or the replacement, if there is something to say.</summary>
    /// <param name="services">Empty means all services of the stack.</param>
    public static IEnumerable<Operation> Order(
        ClusterState state, string stack, IEnumerable<string> services, Ending? how) =>
        how is null || (state.FormatLevel < FormatLevel.Eighth && !how.HasStopMs) ? []
            : [new Operation { SetEnding = new SetEnding { Stack = stack, Services = { services }, How = how } }];

    internal static Refusal? Set(Draft draft, SetEnding set)
    {
        if (draft.Level < FormatLevel.Eighth)
            return Refuse.Conflict(LevelErrors.TooEarly("--timeout"));
        if (set.How is not { StopMs: >= 0 and <= MaxStopMs })
            return Refuse.Invalid($"stack {set.Stack}: the time for a stop must be 0 to 24 h");
        var ending = draft.Services.Where(service => service.Stack == set.Stack)
            .Where(service => set.Services.Count == 0 || set.Services.Contains(service.Name))
            .Where(service => service.Stopped || service.Removing || service.SpecRevision == draft.Revision);
        foreach (var service in ending.ToList())
            draft.Put(new Service(service)
            {
                Ending = new OrderedEnding
                {
                    How = set.How, Revision = draft.Revision, SpecRevision = service.SpecRevision,
                },
            });
        return null;
    }

    /// <summary>Returns how the replica must end when it gets the order to stop, or null for the usual way.</summary>
    public static Ending? Of(Service? service, Replica replica) =>
        service?.Ending is { } ordered && ordered.SpecRevision == service.SpecRevision
        && replica.CreatedRevision > 0 && replica.CreatedRevision < ordered.Revision ? ordered.How : null;

    // The record of a job's only attempt would keep the job from starting again.
    internal static bool KeepsFiles(Service service, Replica replica) =>
        Of(service, replica) is { KeepsFiles: true } && replica is { RunningMs: > 0, OneAttempt: false }
        && !service.Down;

    /// <summary>Returns the ended replica whose files a new one gets on the same node, or null.</summary>
    public static Replica? FindGiver(ClusterState state, Replica next) =>
        state.Services.GetValueOrDefault(next.ServiceId) is { Ending: not null } service
        && state.ReplicasOf(service.Id).Slot(next.Slot).All.LastOrDefault(replica => replica.RunningMs > 0)
            is { Desired: DesiredState.DesiredShutdown } last
        && last.Id != next.Id && !last.IsLive() && KeepsFiles(service, last) ? last : null;
}
