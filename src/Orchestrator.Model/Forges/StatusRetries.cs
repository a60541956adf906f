using System.Collections.Immutable;

namespace Orchestrator.Model.Forges;

/// <summary>Decides when the statuses of one source are tried again. A commit that the forge refuses waits by itself,
/// so that it delays no other one.</summary>
public sealed record StatusRetries
{
    private const int QuietFailures = 2;
    private const long FirstPauseMs = 1000, PauseMostMs = 300_000, AskedMostMs = 3_600_000;

    // This key stands for the forge as a whole, and all others are commits.
    private const string WholeForge = "";

    /// <summary>The failure that users should know. It stays until the next success.</summary>
    public StatusFailure? Lasting { get; private init; }

    private ImmutableDictionary<string, Retry> Retries { get; init; } = ImmutableDictionary<string, Retry>.Empty;

    /// <summary>Returns the time from which the status may be sent.</summary>
    public long ReadyMs(CommitStatus status) => Math.Max(
        Retries.GetValueOrDefault(WholeForge)?.AtMs ?? 0, Retries.GetValueOrDefault(status.Run.Commit.Id)?.AtMs ?? 0);

    public StatusRetries AfterSuccess(CommitStatus status) =>
        new() { Retries = Retries.Remove(WholeForge).Remove(status.Run.Commit.Id) };

    public StatusRetries AfterFailure(GitSource source, CommitStatus status, StatusFailure failure, long nowMs)
    {
        var key = failure.Fault == StatusFault.Commit ? status.Run.Commit.Id : WholeForge;
        var count = (Retries.GetValueOrDefault(key)?.Count ?? 0) + 1;
        var askedMs = Math.Min((long)failure.AskedPause.TotalMilliseconds, AskedMostMs);
        var pauseMs = Math.Clamp(FirstPauseMs << Math.Min(count - 1, 20), askedMs, Math.Max(askedMs, PauseMostMs));
        // A forced push may have removed an old commit, and nobody can mend that.
        var lasts = count > QuietFailures && (key == WholeForge || key == source.Head?.Id);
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
        Retries = Retries.RemoveRange(Retries.Keys.Except([WholeForge, .. due.Select(status => status.Run.Commit.Id)])),
    };

    /// <summary>Ends the pauses that the forge has not asked for.</summary>
    public StatusRetries Hurry() => this with
    {
        Retries = Retries.ToImmutableDictionary(
            retry => retry.Key, retry => retry.Value.IsAsked ? retry.Value : retry.Value with { AtMs = 0 }),
    };

    private sealed record Retry(int Count, long AtMs, bool IsAsked);
}
