using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Reconciling;

/// <summary>This part keeps the last good version of a slot alive while its successor fails or has no place. Its
/// replicas are the elders. A stand-in restarts and moves them, and the rollout sees only the new attempts.</summary>
internal sealed partial class ServiceRound
{
    private const int ElderHistory = 1;

    private readonly List<Replica> _elders = [];

    /// <summary>True if this round has only some slots of its service, and must not fill the others.</summary>
    public bool IsPartial { get; init; }

    private void HideElders()
    {
        if (!service.IsOnTrial() || service.Removing || service.HasNoTraffic() || isAnotherVersion)
            return;
        var proof = new ReplicaProof(round, service);
        foreach (var view in _views.Where(view => IsStuck(view, proof) && !RunsAlone(view)))
            if (FindElder(view) is { } elder)
                _elders.AddRange(view.SplitOff(replica => replica.SpecRevision == elder.SpecRevision).All);
    }

    private bool IsStuck(SlotView view, ReplicaProof proof) => view.All.LastOrDefault(IsCurrent) switch
    {
        null => false,
        var attempt when view.Ended.Contains(attempt) =>
            attempt.FailuresInRow > 0 || RestartRule.IsFailure(attempt, service.Spec.Restart),
        var attempt => attempt.HasNoPlace() || attempt.WhyWaiting() == ReplicaReason.RoomIsMade
            || (attempt.FailuresInRow > 0 && !(attempt.IsServing() && proof.IsProven(attempt))),
    } && !service.HasWorked(view.All);

    private Replica? FindElder(SlotView view)
    {
        var last = view.All.LastOrDefault(r => !IsCurrent(r) && r.IsPlaced() && service.VersionOf(r).HasWorked());
        if (last is null || last.Spec.Mode != service.Spec.Mode || service.Spec.Job is not null
            || last.Spec.IsFenced() || !MeetsDemands(last) || IsGivenUp(last))
            return null;
        var old = view.All.Where(replica => !IsCurrent(replica)).ToLookup(r => r.SpecRevision == last.SpecRevision);
        var up = old[true].Where(view.Up.Contains).ToList();
        var isWanted = up.Count > 0 || !WasStopped(last);
        // After its end on a drained node, the next elder would have no move that lets it run beside the new version.
        var mayRunBeside = (MayStartBeside(last) && !MayStopFirstInstead(view)) || up.Exists(_moves.MustLeave)
            || (_moves.MustLeave(last) && !round.IsDrained(last));
        // A node gives a volume to the newest replica, so the two versions would stop each other without end.
        var isRival = SoleUse.IsNeededBy(last.Spec) && view.Up.Exists(r => IsCurrent(r) && r.IsPlaced());
        return isWanted && mayRunBeside && !isRival && old[false].All(view.Ended.Contains) ? last : null;
    }

    private static bool WasStopped(Replica replica) =>
        replica.Desired == DesiredState.DesiredShutdown && replica.State() != ReplicaState.Orphaned;

    private void KeepElders()
    {
        foreach (var version in _elders.GroupBy(elder => elder.SpecRevision))
        {
            var part = replicas.Without(replicas.All.ExceptBy(version.Select(elder => elder.Id), other => other.Id));
            if (StandIns.Like(round.State, service, version.Last()) is { } standIn)
                new ServiceRound(round, standIn, part, isAnotherVersion: true, ElderHistory) { IsPartial = true }.Run();
        }
    }
}
