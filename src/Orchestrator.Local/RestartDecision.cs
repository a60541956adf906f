using Orchestrator.Model;
using Orchestrator.Units;

namespace Orchestrator.Local;

/// <summary>Decides whether and when a container that ended starts again, by Docker's rules.</summary>
internal static class RestartDecision
{
    private static readonly Backoff Delays = new Backoff(TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(1));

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
    public static TimeSpan Wait(TimeSpan last, TimeSpan ran) => ran >= s_goodRun ? Delays.First : Delays.Next(last);
}
