using Orchestrator.Model;

namespace Orchestrator.Local;

/// <summary>Decides whether and when a container that ended starts again, by Docker's rules.</summary>
internal static class RestartDecision
{
    private static readonly TimeSpan s_first = TimeSpan.FromMilliseconds(100), s_longest = TimeSpan.FromMinutes(1);

    /// <summary>If the container ran for at least this long, the delay before its next restart is the shortest one
    /// again.</summary>
    private static readonly TimeSpan s_goodRun = TimeSpan.FromSeconds(10);

    /// <param name="wanted">False if the user has stopped the container.</param>
    /// <param name="restarts">The number of restarts by the policy since the user started the container.</param>
    public static bool Restarts(LocalRestart? policy, bool wanted, int exitCode, int restarts) => wanted && policy?.Policy switch
    {
        LocalRestartPolicy.Always or LocalRestartPolicy.UnlessStopped => true,
        LocalRestartPolicy.OnFailed => exitCode != 0 && (policy.Attempts == 0 || restarts < policy.Attempts),
        _ => false,
    };

    /// <summary>Decides whether a container starts together with the agent. "always" also starts containers that the
    /// user had stopped, but "unless-stopped" does not.</summary>
    public static bool RestartsAtBegin(LocalRestart? policy, bool wanted, int exitCode, int restarts) =>
        policy is { Policy: LocalRestartPolicy.Always } || Restarts(policy, wanted, exitCode, restarts);

    /// <param name="last">The delay before the last run, or zero if the user started it.</param>
    public static TimeSpan Wait(TimeSpan last, TimeSpan ran)
    {
        if (last == TimeSpan.Zero || ran >= s_goodRun)
            return s_first;
        return last * 2 < s_longest ? last * 2 : s_longest;
    }
}
