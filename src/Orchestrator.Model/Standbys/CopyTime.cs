using Orchestrator.Model.Fencing;

namespace Orchestrator.Model.Standbys;

/// <summary>Dates a copy without trusting the clock of its owner.</summary>
public static class CopyTime
{
    /// <summary>Returns a time of the cluster that is not later than the request for the copy. The standby's clock
    /// stops when its machine is paused, and the cluster's time can step at an election. So both are read, and the
    /// earlier result counts.</summary>
    public static long FreshMs(AnswerTime asked, AnswerTime now) =>
        Math.Min(asked.ClusterMs, now.ClusterMs - (now.OwnMs - asked.OwnMs));
}
