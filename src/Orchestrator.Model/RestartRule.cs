using System.Globalization;
using Orchestrator.Units;

namespace Orchestrator.Model;

/// <summary>Decides what follows a replica that ended: another one, after a delay, or nothing.</summary>
/// <param name="Restart">True if the slot gets another replica.</param>
/// <param name="DelayMs">The time to wait before the next replica starts.</param>
/// <param name="FailuresInRow">The number of failures in a row so far, which the next replica stores.</param>
/// <param name="Why">The reason why the next replica waits, or why there is none.</param>
internal sealed record RestartDecision(bool Restart, long DelayMs, int FailuresInRow, Explanation Why)
{
    public static RestartDecision AtOnce(int failuresInRow) => new(true, 0, failuresInRow, Explanation.None);
}

internal static class RestartRule
{
    public const long DefaultWindowMs = 30_000;
    private const long FirstStepMs = 200;
    private const long DelayMsMax = 60_000, MaxWorkMs = 300_000;

    public static RestartDecision After(Replica ended, RestartPolicy? policy)
    {
        if (ended.OneAttempt && ended.IsPlaced() && (ended.IsLive() || ended.IsCutShort()))
            return new(false, 0, ended.FailuresInRow, Explanation.NotRestarted("it has only one attempt"));
        if (IsLost(ended))
            return RestartDecision.AtOnce(ended.FailuresInRow);
        if (ended.Desired == DesiredState.DesiredShutdown && !(ended.OneAttempt && ended.Observed.StartedMs > 0))
            return RestartDecision.AtOnce(0);
        policy ??= new();
        if (!Covers(policy.Condition, ended.State()) || HasDoneItsWork(ended, policy))
            return new(false, 0, ended.FailuresInRow, WhyNot(policy.Condition, ended.State()));
        var failures = RanWell(ended, policy) ? 1 : ended.FailuresInRow + 1;
        if (policy.MaxAttempts > 0 && failures > policy.MaxAttempts)
            return new(false, 0, failures, Explanation.NotRestarted(
                Text($"ended {failures} times in a row, max_attempts is {policy.MaxAttempts}")));
        var delay = Delay(policy, failures);
        return new(true, delay, failures, Explanation.BackOff(delay, $"{Ends(failures)} {Reason(ended)}"));
    }

    private static string Ends(int failures) => failures == 1 ? "ended with" : Text($"ended {failures} times in a row, last with");

    /// <summary>
    /// Returns whether the replica ended by itself, either with an error or although its restart policy wants it to
    /// run. A job whose only attempt was cut short has failed, too.
    /// </summary>
    public static bool IsFailure(Replica ended, RestartPolicy? policy) => ended.IsCutShort()
        || (ended.Desired == DesiredState.DesiredRunning
            && (ended.State() != ReplicaState.Complete
                || (Covers(policy?.Condition ?? RestartCondition.Any, ended.State())
                    && !HasDoneItsWork(ended, policy))));

    /// <summary>Returns whether a program without <c>restart:</c> has soon ended with 0, as one does that fills a
    /// database. A program that ran for long, or that has listened, is a server.</summary>
    public static bool HasDoneItsWork(Replica ended, RestartPolicy? policy) =>
        policy?.IsUnwritten == true
        && ended.Observed is { State: ReplicaState.Complete, StartedMs: > 0, Health: Health.None } end
        && end.FinishedMs - end.StartedMs < MaxWorkMs && !InnerPorts.MayBeCalled(ended, ended.Spec);

    public static long Window(RestartPolicy? policy) => policy?.WindowMs > 0 ? policy.WindowMs : DefaultWindowMs;

    /// <summary>Returns the time to wait before the next replica starts. After the first failure this is the policy's
    /// delay, and each further failure doubles it. If the policy has no delay, it begins at 0.2 s. It is at most a
    /// minute, or the policy's delay if that is longer.</summary>
    public static long Delay(RestartPolicy policy, int failures)
    {
        if (failures <= 1)
            return policy.DelayMs;
        var first = policy.DelayMs > 0 ? policy.DelayMs : FirstStepMs / 2;
        return Backoff.OfMs(first, Math.Max(DelayMsMax, policy.DelayMs)).MsAfter(failures);
    }

    private static bool IsLost(Replica replica) => replica.IsLive() || replica.State() == ReplicaState.Orphaned;

    private static bool RanWell(Replica ended, RestartPolicy policy) =>
        ended.Observed.StartedMs > 0 && ended.Observed.FinishedMs - ended.Observed.StartedMs >= Window(policy);

    private static bool Covers(RestartCondition condition, ReplicaState state) =>
        condition == RestartCondition.Any || (condition == RestartCondition.OnFailure && state != ReplicaState.Complete);

    private static Explanation WhyNot(RestartCondition condition, ReplicaState state) =>
        state == ReplicaState.Complete ? Explanation.None
        : Explanation.NotRestarted(
            $"restart condition is {(condition == RestartCondition.None ? "none" : "on-failure")}");

    public static string Reason(Replica ended) => ended.Observed switch
    {
        { OomKilled: true } => "out of memory",
        { State: ReplicaState.Orphaned } when ended.OneAttempt => "its node was lost, so its result is unknown",
        { Message.Length: > 0 } observed => observed.Message,
        var observed => Text($"exit code {observed.ExitCode}"),
    };

    private static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
