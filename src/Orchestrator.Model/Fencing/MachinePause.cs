using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Fencing;

/// <summary>A pause of this machine, as virtual machines can have. The machine's clocks stop meanwhile, so only a
/// comparison with the cluster's time shows it. The servers may have replaced the replicas that run here.</summary>
/// <param name="NoticedMs">The time at which the agent noticed the pause, by the machine's clock.</param>
/// <param name="SilentMs">The time for which the servers did not hear from this node, by the cluster's time.</param>
public sealed record MachinePause(long NoticedMs, long SilentMs)
{
    // An agent waits almost this long for an answer before it changes to another server. So only a longer delay between
    // two answers proves that the machine was paused.
    private const long LeastMs = 3000;

    /// <summary>Compares the cluster's time between two answers with the time that passed on this machine. Returns null
    /// if the machine did not pause, or if the pause was too short for a replica to be replaced.</summary>
    /// <param name="last">The answer before the newest one.</param>
    /// <param name="now">The newest answer.</param>
    public static MachinePause? Between(AnswerTime last, AnswerTime now)
    {
        var silentMs = now.ClusterMs - last.ClusterMs;
        var missedMs = silentMs - (now.OwnMs - last.OwnMs);
        return missedMs >= LeastMs && silentMs >= StableIdentity.FenceAfterMsMin ? new(now.OwnMs, silentMs) : null;
    }

    /// <summary>Returns whether the replica may have been replaced during the pause. Then it must stay paused until a
    /// server has confirmed that it may run, because two replicas of a slot must never run at once.</summary>
    public bool IsInDoubt(ServiceSpec spec) => spec.IsFenced() && SilentMs >= StableIdentity.FenceAfterMs(spec);

    /// <summary>Returns whether the doubt about the replicas is over: the servers have heard this node since the pause,
    /// and the node has applied their decisions.</summary>
    /// <param name="confirmedMs">The time when the node sent the newest heartbeat that a server has confirmed.</param>
    public bool IsOver(long confirmedMs) => confirmedMs >= NoticedMs;
}
