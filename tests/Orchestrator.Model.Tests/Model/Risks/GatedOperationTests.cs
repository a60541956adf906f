using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Xunit;
using Kind = Orchestrator.Model.Operation.KindOneofCase;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>Lists all operations, and all requests to the volumes of a node. A new one fails these tests until somebody
/// has decided how it passes the gate.</summary>
public sealed class GatedOperationTests
{
    private static readonly Kind[] s_gated =
        [Kind.PutStack, Kind.SteerRollout, Kind.UpdateImage, Kind.UpdateNode, Kind.ChangeAccounts, Kind.ScaleService];

    private static readonly Dictionary<string, Kind[]> s_others = new()
    {
        ["the reconciler asks MountChecks before it rolls back"] = [Kind.SetRollout],
        ["the gate examines a move before its files are copied"] =
            [Kind.HoldVolume, Kind.ReleaseVolume, Kind.NoteMoveFailure],
        ["a person names the data, and its old files become replaced files"] =
            [Kind.PutVolume, Kind.ForgetVolume, Kind.KeepVolume, Kind.RenewVolumes],
        ["DataRules and max_loss decide"] = [Kind.ChangeStandby, Kind.InheritVolume, Kind.RemoveNode],
        ["the data of a preview is a copy that ends with it"] =
            [Kind.ExpirePreview, Kind.ForgetPreview, Kind.NotePreviewData],
        ["services keep their data until an apply, which passes the gate"] = [Kind.RenameVolume, Kind.RenameStack],
        ["LostData lets a stack start only with all of its data"] = [Kind.EndRestoreWait],
        ["a person ends or changes the backups on purpose"] =
            [Kind.PutVolumeSchedule, Kind.SetBackupPlan, Kind.EndStackName],
        ["the service keeps its mounts and its values, and all data stays"] =
        [
            Kind.RemoveStack, Kind.RemoveService, Kind.ReapService, Kind.SwitchStack, Kind.SetSleep,
            Kind.StartRun, Kind.StopRun, Kind.FinishRun, Kind.SkipRun, Kind.NoteImage, Kind.PutCertificate,
            Kind.NotePulled, Kind.SetEnding,
        ],
        ["VolumePlaces keeps a replica with its data"] =
        [
            Kind.CreateReplica, Kind.AssignReplica, Kind.SetDesired, Kind.SetMessage, Kind.SetObserved,
            Kind.RemoveReplica, Kind.OrphanReplica, Kind.YieldReplica, Kind.PrepareReplica, Kind.SetPrepared,
            Kind.AdoptReplica, Kind.AdoptVolumes, Kind.EndReturn, Kind.SetPathKind, Kind.PutNode, Kind.SetNodeStatus,
            Kind.AnnounceStop, Kind.EndAbsence,
        ],
        ["it changes no service, and deletes no files of one"] =
        [
            Kind.None, Kind.PutCluster, Kind.UpdateCluster, Kind.PutServer, Kind.RemoveServer, Kind.Digest,
            Kind.PutSecret, Kind.RemoveSecret, Kind.CreateNetwork, Kind.RemoveNetwork, Kind.GiveShare, Kind.SetDataKey,
            Kind.LockDataKey, Kind.SetServerLocked, Kind.ShiftTimes, Kind.RenewNode, Kind.RaiseFormatLevel,
            Kind.AbandonServers, Kind.PutManifest, Kind.RemoveTag, Kind.RemoveManifest, Kind.RemoveRepository,
            Kind.SetCopies, Kind.ReportCopy, Kind.PutRegistryUser, Kind.RemoveRegistryUser, Kind.ChangeAccess,
            Kind.ReportBackup, Kind.ReportVolumeBackup, Kind.SetSurroundings, Kind.AppendAudit, Kind.SetWeb,
            Kind.SwitchDataKey, Kind.ResealSecrets, Kind.ChangeAlerts, Kind.ChangeSource, Kind.NoteQuestions,
            Kind.SetCondition, Kind.NoteProof, Kind.NoteSave, Kind.NoteSizes,
        ],
    };

    private static readonly Dictionary<string, VolumeVerb[]> s_verbs = new()
    {
        ["the old files become replaced files"] = [VolumeVerb.VolumeSettle, VolumeVerb.VolumeRemove],
        ["it replaces a file only if a person names it and adds --overwrite"] = [VolumeVerb.VolumeAddFiles],
        ["it deletes only a copy"] = [VolumeVerb.VolumeDecline, VolumeVerb.VolumeRemoveSnapshot],
        ["it deletes no files of a volume"] =
        [
            VolumeVerb.VolumeRead, VolumeVerb.VolumeWrite, VolumeVerb.VolumeMeasure, VolumeVerb.VolumeListSnapshots,
            VolumeVerb.VolumeClone, VolumeVerb.VolumeIdentify, VolumeVerb.VolumeCopy, VolumeVerb.VolumePutBack,
            VolumeVerb.VolumeLocate, VolumeVerb.VolumeCheck, VolumeVerb.VolumeReadAhead, VolumeVerb.VolumeKeepSnapshot,
            VolumeVerb.VolumeKeepArrival,
        ],
    };

    [Fact]
    public void Each_operation_passes_the_gate_or_has_a_reason_not_to() => Assert.Equal(
        Enum.GetValues<Kind>().Order(), s_others.Values.SelectMany(kinds => kinds).Concat(s_gated).Order());

    [Fact]
    public void The_gate_examines_the_listed_operations() =>
        Assert.Equal(s_gated.Order(), Enum.GetValues<Kind>().Where(kind => GatedOperations.IsGated(Of(kind))).Order());

    [Fact]
    public void Each_request_that_deletes_files_has_a_way_back() =>
        Assert.Equal(Enum.GetValues<VolumeVerb>().Order(), s_verbs.Values.SelectMany(verbs => verbs).Order());

    private static Operation Of(Kind kind)
    {
        var operation = new Operation();
        if (Operation.Descriptor.FindFieldByNumber((int)kind) is { } field)
            field.Accessor.SetValue(operation, field.MessageType.Parser.ParseFrom([]));
        operation.ChangeAccounts?.UpdatePolicy = new UpdatePolicyRequest();
        return operation;
    }
}
