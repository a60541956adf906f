using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;

namespace Orchestrator.Control.Dispatching;

/// <summary>
/// Proposes the leader's own changes to the replicated state. Each carries the Raft term in which this server leads. So
/// it is refused if another server has become the leader meanwhile.
/// </summary>
internal sealed class LeaderProposals(Proposals proposals, ulong term, ILogger logger)
{
    private static readonly TimeSpan s_roomPause = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Proposes operations, and repeats this until the result is known. It must be harmless to apply them twice,
    /// because an attempt without an answer may have succeeded. A refusal is logged and returned. While the disk is
    /// full, the method waits. Without <paramref name="actor"/>, the leader is the author of the change.
    /// </summary>
    /// <exception cref="NotLeaderException">The leadership has ended.</exception>
    public async Task<ChangeResult> ProposeAsync(
        IReadOnlyList<Operation> operations, CancellationToken cancellation, Actor? actor = null)
    {
        while (true)
        {
            if (await TryProposeAsync(operations, cancellation, actor) is { } result)
                return result;
            await Task.Delay(s_roomPause, cancellation);
        }
    }

    /// <summary>Works like <see cref="ProposeAsync"/>, but returns null if the disk is full.</summary>
    public async Task<ChangeResult?> TryProposeAsync(
        IReadOnlyList<Operation> operations, CancellationToken cancellation, Actor? actor = null)
    {
        while (true)
        {
            try
            {
                var change = new Change { Term = term, Operations = { operations } };
                var result = await proposals.ProposeAsync(change, actor ?? Actors.Leader, cancellation);
                if (result.Refusal is { } refusal)
                    logger.LogWarning("a change of {Count} operations was refused: {Reason}", operations.Count, refusal.Message);
                return result;
            }
            catch (NoRoomException)
            {
                return null;
            }
            catch (OutcomeUnknownException)
            {
                cancellation.ThrowIfCancellationRequested();
                logger.LogInformation(
                    "a change with {Count} operations was not committed in time; trying again", operations.Count);
            }
        }
    }
}
