using static Orchestrator.Model.RemedyKind;

namespace Orchestrator.Model.Alerts;

/// <summary>Finds the kind of remedy for each finding, so that a front can lead to it without reading sentences.
/// </summary>
public static class RemedyKinds
{
    /// <summary>Checks that know the cause set the kind themselves. For all others it follows from the subject.
    /// </summary>
    public static RemedyKind Of(Finding finding) => finding switch
    {
        { RemedyKind: not Unknown } => finding.RemedyKind,
        { Subject: "service", Part: "rollout" } => RollBack,
        { Subject: "rollout" or "route" } => ReadLog,
        { Subject: "service" } => CheckService,
        { Subject: "certificate" } => CheckRoute,
        { Subject: "git" } => CheckSource,
        { Subject: "alerts" } => CheckChannel,
        { Subject: Users.MadeAccess.Subject } => CheckAccess,
        { Subject: "update" } => CheckImage,
        { Subject: "volume" or "standby" or "backup", About.Length: > 0 } => CheckVolume,
        { Subject: "backup" } => CheckBackups,
        { Machine.Length: > 0 } => CheckMachine,
        _ => CheckCluster,
    };
}
