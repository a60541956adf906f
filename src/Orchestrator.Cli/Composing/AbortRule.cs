using Orchestrator.Model;

namespace Orchestrator.Cli.Composing;

/// <summary>Decides which end of a replica also ends <c>up</c>, and with which exit code.</summary>
/// <param name="Before">The replicas from before the command.</param>
internal sealed record AbortRule(StackSpec File, IReadOnlyList<string> Services, IReadOnlyList<Replica> Before)
{
    /// <summary>The service whose exit code counts. Null means the one that ends first.</summary>
    public string? Judge { get; init; }

    public bool NeedsFailure { get; init; }

    /// <summary>The revision of the apply, or 0 if it has changed nothing.</summary>
    public ulong Revision { get; init; }

    /// <summary>Returns the first replica that has ended by itself. A migration that has done its work does not count,
    /// because the others only begin then.</summary>
    public Replica? FindCause(IEnumerable<Replica> replicas) => replicas
        .Where(replica => IsOfCommand(replica) && !replica.IsLive() && replica.State() != ReplicaState.Shutdown)
        .Where(replica => ReplicaFeed.ExitCodeOf(replica) != ExitCode.Done
            || (!NeedsFailure && (replica.Service == Judge || !IsAwaited(replica.Service))))
        .MinBy(replica => replica.Observed.FinishedMs);

    /// <param name="replicas">The replicas after the stop.</param>
    public int ExitCodeOf(Replica cause, IEnumerable<Replica> replicas) => Judge is null || cause.Service == Judge
        ? ReplicaFeed.ExitCodeOf(cause)
        : replicas.Where(replica => replica.Service == Judge && IsOfCommand(replica))
            .MaxBy(replica => replica.CreatedRevision) is { Observed: { StartedMs: > 0, FinishedMs: > 0 } } ended
            ? ReplicaFeed.ExitCodeOf(ended) : ExitCode.Failed;

    private bool IsOfCommand(Replica replica) => Model.Specs.DerivedServices.BelongsTo(replica.Service, Services)
        && !replica.Service.Contains('@', StringComparison.Ordinal)
        && (Before.FirstOrDefault(old => old.Id == replica.Id)?.IsLive() ?? (replica.CreatedRevision >= Revision
            && Before.All(old => old.CreatedRevision < replica.CreatedRevision)));

    private bool IsAwaited(string service) => File.Services.SelectMany(spec => spec.DependsOn).Any(needed =>
        needed.Service == service && needed.Condition == DependencyCondition.ServiceCompletedSuccessfully);
}
