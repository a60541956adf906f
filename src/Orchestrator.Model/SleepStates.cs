namespace Orchestrator.Model;

/// <summary>Extension methods for common questions about services with <c>x-orc-sleep</c>.</summary>
public static class SleepStates
{
    public static bool IsAsleep(this Service service) => service.Sleep?.Phase == SleepPhase.Asleep;

    /// <summary>Returns whether no replica has served since the service slept, even if that takes too long.</summary>
    public static bool IsWaking(this Service service) => service.Sleep?.Phase is SleepPhase.Waking or SleepPhase.Failed;

    /// <summary>Returns whether a request must be reported to the leader, because no replica may get it.</summary>
    public static bool IsClosed(this SleepState sleep) => sleep.Phase is SleepPhase.Drowsy or SleepPhase.Asleep;
}
