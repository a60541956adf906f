using System.Collections.Immutable;
using Orchestrator.Units;

namespace Orchestrator.Model.Forges;

/// <summary>Decides when the statuses of one source are tried again. A commit or a branch that the forge refuses waits
/// by itself, so that it delays no other one.</summary>
public sealed record StatusRetries
{
    private const int QuietFailures = 2;
    private const long AskedMostMs = 3_600_000;

    // This key stands for the forge as a whole, and all others are commits or branches.
    private const string WholeForge = "", BranchKey = "branch ";
    private static readonly Backoff Pauses = new Backoff(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5));

    /// <summary>The failure that users should know. It stays until the next success.</summary>
    public StatusFailure? Lasting { get; private init; }

    private ImmutableDictionary<string, Retry> Retries { get; init; } = ImmutableDictionary<string, Retry>.Empty;

    /// <summary>Returns the time from which the status may be sent.</summary>
    public long ReadyMs(CommitStatus status) => KeysOf(status).Max(key => Retries.GetValueOrDefault(key)?.AtMs ?? 0);

    public StatusRetries AfterSuccess(CommitStatus status)
    {
        var left = Retries.RemoveRange(KeysOf(status));
        var lasts = Lasting?.Fault == StatusFault.Branch && left.Keys.Any(IsBranch);
        return new StatusRetries { Retries = left, Lasting = lasts ? Lasting : null };
    }

    public StatusRetries AfterFailure(GitSource source, CommitStatus status, StatusFailure failure, long nowMs)
    {
        var key = failure.Fault switch
        {
            StatusFault.Commit => status.Run.Commit.Id,
            StatusFault.Branch => BranchKey + status.Branch,
            _ => WholeForge,
        };
        var count = (Retries.GetValueOrDefault(key)?.Count ?? 0) + 1;
        var askedMs = Math.Min((long)failure.AskedPause.TotalMilliseconds, AskedMostMs);
        var pauseMs = Math.Max(askedMs, Pauses.MsAfter(count));
        // A forced push may have removed an old commit, and nobody can mend that.
        var lasts = count > QuietFailures && (key == WholeForge || IsBranch(key) || key == source.Head?.Id);
        return new StatusRetries
        {
            Retries = Retries.Remove(WholeForge).SetItem(key, new Retry(count, nowMs + pauseMs, askedMs > 0)),
            // The first words stay, because a forge may put a new id into each answer.
            Lasting = lasts && Lasting?.Fault != failure.Fault ? failure : Lasting,
        };
    }

    /// <summary>Forgets the failures that concern none of these statuses.</summary>
    public StatusRetries Keep(IReadOnlyList<CommitStatus> due) => due.Count == 0 ? new StatusRetries() : this with
    {
        Retries = Retries.RemoveRange(Retries.Keys.Except(due.SelectMany(KeysOf))),
    };

    /// <summary>Ends the pauses that the forge has not asked for.</summary>
    public StatusRetries Hurry() => this with
    {
        Retries = Retries.ToImmutableDictionary(
            retry => retry.Key, retry => retry.Value.IsAsked ? retry.Value : retry.Value with { AtMs = 0 }),
    };

    private static string[] KeysOf(CommitStatus status) =>
        [WholeForge, status.Run.Commit.Id, BranchKey + status.Branch];

    private static bool IsBranch(string key) => key.StartsWith(BranchKey, StringComparison.Ordinal);

    private sealed record Retry(int Count, long AtMs, bool IsAsked);
}
