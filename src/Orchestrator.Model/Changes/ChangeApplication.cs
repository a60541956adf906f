using Orchestrator.Model.Backups;
using Orchestrator.Model.Images;
using Orchestrator.Model.Jobs;
using Orchestrator.Model.Networks;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Policies;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.Replicas;
using Orchestrator.Model.Restoring;
using Orchestrator.Model.Routes;
using Orchestrator.Model.Secrets;
using Orchestrator.Model.Servers;
using Orchestrator.Model.Services;
using Orchestrator.Model.Sleeping;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Orchestrator.Model.Updates;
using Orchestrator.Model.Users;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Changes;

/// <summary>Applies all operations of a change, or none. A change that was applied before, or that comes from the
/// leader of an earlier Raft term, is not applied.</summary>
public static class ChangeApplication
{
    /// <summary>Returns the state after <paramref name="change"/>, and the result of the change. The same state and
    /// change give the same result on every server. The method never throws. If an operation cannot be applied, the
    /// whole change is refused.</summary>
    /// <param name="state">The state before the change.</param>
    /// <param name="change">The change to apply.</param>
    /// <param name="revision">The Raft index of the log entry. It must be higher than that of the last change.</param>
    /// <param name="term">The Raft term of the log entry.</param>
    public static (ClusterState State, ChangeResult Result) Apply(
        this ClusterState state, Change change, ulong revision, ulong term)
    {
        var newest = Math.Max(state.Term, term);
        var missedMs = ClockChanges.MissedBy(change, state.Cluster);
        var nowMs = change.NowMs + missedMs;
        if (change.RequestId.Length > 0 && state.Answered.Find(change.RequestId) is { } answered)
            return (new Draft(state, revision, newest, nowMs).ToState(state.Answered), answered);
        var draft = new Draft(state, revision, newest, nowMs) { FirstVni = NetworkChanges.FirstVniOf(change) };
        var refusal = change.Term != 0 && change.Term < newest ? Refuse.StaleTerm(change.Term, newest)
            : AdministrationChanges.CheckLogin(draft, change) ?? ApplyAll(state, draft, change, missedMs);
        var result = new ChangeResult { Revision = revision, Refusal = refusal };
        var answers = change.RequestId.Length == 0 ? state.Answered : state.Answered.Add(change.RequestId, result);
        var kept = refusal is null ? draft : new Draft(state, revision, newest, nowMs);
        AdministrationChanges.Record(kept, change, refusal);
        return (kept.ToState(answers), result);
    }

    private static Refusal? ApplyAll(ClusterState state, Draft draft, Change change, long missedMs)
    {
        foreach (var operation in change.Operations)
            if ((DataKeyChanges.CheckKeys(draft.Cluster, operation)
                ?? SourceApplies.Note(draft, change, operation)
                ?? PreviewChanges.Check(draft, operation)
                ?? Apply(state, draft, ClockChanges.Correct(operation, missedMs))
                ?? HomePermits.Give(draft, operation)
                ?? PreviewDataChanges.Follow(state, draft, operation)
                ?? PreviewPorts.GiveWay(draft, operation)
                ?? PolicyChanges.CheckQuota(state, draft, change, operation)) is { } refusal)
                return refusal;
        foreach (var operation in change.Operations)
        {
            PolicyChanges.NoteConfined(draft, change, operation);
            WithdrawnPermits.NoteApply(draft, change, operation);
            StackEdits.Note(draft, change.Actor, operation);
        }
        foreach (var id in draft.UpdatedServices)
            DependencyRestart.Follow(draft, id);
        OrphanMarks.Follow(draft, change);
        SleepChanges.Follow(state, draft);
        foreach (var volume in draft.EditedVolumes.Where(_ => draft.Level >= FormatLevel.Fourth))
            IdentityChanges.Name(draft, volume);
        FollowingSchedules.Follow(draft);
        Adoption.FollowVolumes(draft);
        SharedVolumeChanges.EndOutdated(draft);
        draft.Finish();
        return null;
    }

    // Counts failed starts in the record of the node, because the scheduler avoids nodes on which replicas fail to
    // start.
    private static Refusal? Reported(Draft draft, string replicaId, Func<Refusal?> report)
    {
        var before = draft.Replica(replicaId);
        var refusal = report();
        if (refusal is null && draft.Level >= FormatLevel.Second)
            StartFailures.Follow(draft, before);
        return refusal;
    }

    private static Refusal? Apply(ClusterState before, Draft draft, Operation operation) => operation.KindCase switch
    {
        Operation.KindOneofCase.EndStackName => NameEnd.Apply(draft, before, operation.EndStackName.Stack),
        Operation.KindOneofCase.PutStack => StackChanges.Put(draft, operation.PutStack),
        Operation.KindOneofCase.RemoveStack => StackChanges.Remove(draft, operation.RemoveStack.Name),
        Operation.KindOneofCase.RenameStack => StackRenames.Begin(draft, operation.RenameStack),
        Operation.KindOneofCase.NoteQuestions => QuestionChanges.Note(draft, operation.NoteQuestions),
        Operation.KindOneofCase.RenameVolume => VolumeRenames.Apply(draft, operation.RenameVolume),
        Operation.KindOneofCase.ExpirePreview => StackChanges.Expire(draft, operation.ExpirePreview.Stack),
        Operation.KindOneofCase.ForgetPreview => PreviewChanges.Forget(draft, operation.ForgetPreview),
        Operation.KindOneofCase.NotePreviewData => PreviewDataChanges.Note(draft, operation.NotePreviewData),
        Operation.KindOneofCase.NoteProof => Proofs.Note(draft, operation.NoteProof),
        Operation.KindOneofCase.NoteSizes => SizeChanges.Note(draft, operation.NoteSizes),
        Operation.KindOneofCase.NoteSave => DataSaves.Note(draft, operation.NoteSave),
        Operation.KindOneofCase.SwitchStack => StackStops.Switch(draft, operation.SwitchStack),
        Operation.KindOneofCase.NotePulled => PulledImages.Note(draft, operation.NotePulled),
        Operation.KindOneofCase.SetSleep => SleepChanges.Set(draft, operation.SetSleep),
        Operation.KindOneofCase.ScaleService => ServiceChanges.Scale(draft, operation.ScaleService),
        Operation.KindOneofCase.SteerRollout => Rollouts.Steer(draft, operation.SteerRollout),
        Operation.KindOneofCase.SetRollout => Rollouts.Set(draft, operation.SetRollout),
        Operation.KindOneofCase.RemoveService => ServiceChanges.Remove(draft, operation.RemoveService.ServiceId),
        Operation.KindOneofCase.ReapService => ServiceChanges.Reap(draft, operation.ReapService.ServiceId),
        _ => ApplyToCluster(draft, operation),
    };

    private static Refusal? ApplyToCluster(Draft draft, Operation operation) => operation.KindCase switch
    {
        Operation.KindOneofCase.PutCluster => ServerChanges.PutCluster(draft, operation.PutCluster),
        Operation.KindOneofCase.UpdateCluster => ServerChanges.UpdateCluster(draft, operation.UpdateCluster),
        Operation.KindOneofCase.YieldReplica => ReplicaChanges.Yield(draft, operation.YieldReplica),
        Operation.KindOneofCase.PutServer => ServerChanges.PutServer(draft, operation.PutServer.Server),
        Operation.KindOneofCase.AbandonServers => AbandonedServers.Abandon(draft, operation.AbandonServers.Survivor),
        Operation.KindOneofCase.RemoveServer => ServerChanges.RemoveServer(draft, operation.RemoveServer),
        Operation.KindOneofCase.SetDataKey => ServerChanges.SetDataKey(draft, operation.SetDataKey.Id),
        Operation.KindOneofCase.LockDataKey => ServerChanges.LockDataKey(draft, operation.LockDataKey),
        Operation.KindOneofCase.SetServerLocked => ServerChanges.SetLocked(draft, operation.SetServerLocked),
        Operation.KindOneofCase.PutNode => NodeChanges.Put(draft, operation.PutNode),
        Operation.KindOneofCase.SetNodeStatus => NodeChanges.SetStatus(draft, operation.SetNodeStatus),
        Operation.KindOneofCase.EndAbsence => NodeChanges.EndAbsence(draft, operation.EndAbsence.NodeId),
        Operation.KindOneofCase.UpdateNode => NodeChanges.Update(draft, operation.UpdateNode),
        Operation.KindOneofCase.RenewNode => NodeChanges.Renew(draft, operation.RenewNode),
        Operation.KindOneofCase.RemoveNode => NodeChanges.Remove(draft, operation.RemoveNode),
        Operation.KindOneofCase.CreateReplica => ReplicaChanges.Create(draft, operation.CreateReplica),
        Operation.KindOneofCase.AssignReplica => ReplicaChanges.Assign(draft, operation.AssignReplica),
        Operation.KindOneofCase.SetDesired => ReplicaChanges.SetDesired(draft, operation.SetDesired),
        Operation.KindOneofCase.SetMessage => ReplicaChanges.SetMessage(draft, operation.SetMessage),
        Operation.KindOneofCase.SetObserved => Reported(draft, operation.SetObserved.ReplicaId, () => ReplicaChanges.SetObserved(draft, operation.SetObserved)),
        Operation.KindOneofCase.OrphanReplica => ReplicaChanges.Orphan(draft, operation.OrphanReplica.ReplicaId),
        Operation.KindOneofCase.RemoveReplica => ReplicaChanges.Remove(draft, operation.RemoveReplica.ReplicaId),
        Operation.KindOneofCase.HoldVolume => VolumeChanges.Hold(draft, operation.HoldVolume),
        Operation.KindOneofCase.ReleaseVolume => VolumeChanges.Release(draft, operation.ReleaseVolume),
        Operation.KindOneofCase.PutVolume => VolumeChanges.Put(draft, operation.PutVolume),
        Operation.KindOneofCase.ForgetVolume => VolumeChanges.Forget(draft, operation.ForgetVolume),
        Operation.KindOneofCase.ChangeStandby => StandbyChanges.Apply(draft, operation.ChangeStandby),
        Operation.KindOneofCase.KeepVolume => IdentityChanges.Keep(draft, operation.KeepVolume),
        Operation.KindOneofCase.AnnounceStop => NodeChanges.AnnounceStop(draft, operation.AnnounceStop),
        Operation.KindOneofCase.ChangeSource => SourceChanges.Apply(draft, operation.ChangeSource),
        Operation.KindOneofCase.NoteImage => UpdateChanges.Note(draft, operation.NoteImage),
        Operation.KindOneofCase.UpdateImage => UpdateChanges.Update(draft, operation.UpdateImage),
        Operation.KindOneofCase.RenewVolumes => SupersededCopies.Renew(draft, operation.RenewVolumes),
        Operation.KindOneofCase.SetEnding => Endings.Set(draft, operation.SetEnding),
        Operation.KindOneofCase.NoteMoveFailure => VolumeChanges.NoteFailure(draft, operation.NoteMoveFailure),
        Operation.KindOneofCase.SetPathKind => PathChanges.SetKind(draft, operation.SetPathKind),
        Operation.KindOneofCase.InheritVolume => InheritedVolumes.Apply(draft, operation.InheritVolume),
        Operation.KindOneofCase.SetCondition => NodeChanges.SetCondition(draft, operation.SetCondition),
        Operation.KindOneofCase.SetSurroundings => NodeChanges.SetSurroundings(draft, operation.SetSurroundings),
        Operation.KindOneofCase.StartRun => Runs.Start(draft, operation.StartRun),
        Operation.KindOneofCase.StopRun => Runs.Stop(draft, operation.StopRun.RunId),
        Operation.KindOneofCase.FinishRun => Runs.Finish(draft, operation.FinishRun),
        Operation.KindOneofCase.SkipRun => CronTimes.Skip(draft, operation.SkipRun),
        Operation.KindOneofCase.PutSecret => SecretChanges.Put(draft, operation.PutSecret),
        Operation.KindOneofCase.PutCertificate when PreviewChanges.IsLate(draft, operation.PutCertificate) => null,
        Operation.KindOneofCase.PutCertificate => OrderedCertificates.Put(draft, operation.PutCertificate),
        Operation.KindOneofCase.RemoveSecret => SecretChanges.Remove(draft, operation.RemoveSecret),
        Operation.KindOneofCase.CreateNetwork => NetworkChanges.Create(draft, operation.CreateNetwork),
        Operation.KindOneofCase.RemoveNetwork => NetworkChanges.Remove(draft, operation.RemoveNetwork.Name),
        Operation.KindOneofCase.GiveShare => NetworkShares.Give(draft, operation.GiveShare),
        Operation.KindOneofCase.PrepareReplica => Preparations.Choose(draft, operation.PrepareReplica),
        Operation.KindOneofCase.SetPrepared => Reported(draft, operation.SetPrepared.ReplicaId, () => Preparations.Report(draft, operation.SetPrepared)),
        Operation.KindOneofCase.ShiftTimes => ClockChanges.Shift(draft, operation.ShiftTimes.ByMs),
        Operation.KindOneofCase.RaiseFormatLevel => ServerChanges.RaiseLevel(draft, operation.RaiseFormatLevel.Level),
        Operation.KindOneofCase.ChangeAccess => AccessChanges.Apply(draft, operation.ChangeAccess),
        Operation.KindOneofCase.Digest => null,
        Operation.KindOneofCase.AdoptReplica or Operation.KindOneofCase.AdoptVolumes
            or Operation.KindOneofCase.EndReturn => Adoption.Apply(draft, operation),
        Operation.KindOneofCase.SetBackupPlan or Operation.KindOneofCase.ReportBackup
            or Operation.KindOneofCase.PutVolumeSchedule or Operation.KindOneofCase.ReportVolumeBackup
            or Operation.KindOneofCase.EndRestoreWait => BackupChanges.Apply(draft, operation),
        _ when AdministrationChanges.Handles(operation) => AdministrationChanges.Apply(draft, operation),
        _ => RegistryChanges.Apply(draft, operation),
    };
}
