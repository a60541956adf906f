using Microsoft.Extensions.Logging;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Store;

/// <summary>Compares this server's states with the digests that the leader publishes in the log.</summary>
internal sealed class DigestCheck(StateFeed feed, ILogger log, Action<ulong> diverged)
{
    private Task _checking = Task.CompletedTask;

    /// <summary>
    /// Compares this server's state with the digests in these changes. This runs in the background, so that later
    /// changes need not wait for it. A digest is skipped if another one is still being checked, or if its state is no
    /// longer in memory. Those of the first format level cover the wording of refusals, which has changed since.
    /// </summary>
    public void Check(IReadOnlyList<Change> changes)
    {
        foreach (var change in changes)
            foreach (var operation in change.Operations)
                if (operation.Digest is { } digest && _checking.IsCompleted
                    && feed.StateAt(digest.AtRevision) is { FormatLevel: > FormatLevel.First } state)
                    _checking = Task.Run(() => Compare(state, digest));
    }

    private void Compare(ClusterState state, Digest digest)
    {
        if (digest.Sha256.Span.SequenceEqual(state.Digest()))
            return;
        log.LogCritical(
            "the data of this server differs from the leader's since revision {Revision}, so it is not used any more",
            digest.AtRevision);
        diverged(digest.AtRevision);
    }
}
