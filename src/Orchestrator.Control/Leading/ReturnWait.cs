using Microsoft.Extensions.Logging;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Leading;

/// <summary>
/// After a restore from a backup, waits until the nodes have reported which replicas they run. Until then the leader
/// starts no replicas, because they may run already. Agents also get no assignments, because these contain addresses of
/// replicas that may have been replaced.
/// </summary>
internal sealed class ReturnWait(ReplicatedStore store, TimeProvider time, ILogger logger)
{
    /// <summary>
    /// The longest wait after the first node has connected again. The other nodes may be lost, so their replicas must
    /// start elsewhere.
    /// </summary>
    internal static readonly TimeSpan Longest = TimeSpan.FromSeconds(15);

    private readonly TaskCompletionSource _over = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IReadOnlyList<string> _expected = Expected(store.State);

    public Task Over => _over.Task;

    public async Task RunAsync(CancellationToken cancellation)
    {
        if (_expected.Count > 0)
        {
            logger.LogInformation(
                "the cluster was restored from a backup; it waits for its {Count} nodes to return", _expected.Count);
            await UntilAsync(s => s.Nodes.Values.Any(n => !Returns.IsDue(s, n.Id)), cancellation);
            using var limit = new TimeLimit(Longest, time, cancellation);
            try
            {
                await UntilAsync(s => Missing(s).Count == 0, limit.Token);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                logger.LogWarning(
                    "the restored cluster continues without these nodes: {Nodes}",
                    ChangeText.FirstOf(Missing(store.State), id => store.State.Nodes[id].Hostname));
            }
        }
        _over.TrySetResult();
    }

    /// <summary>
    /// Returns the nodes that may still connect again. Nodes that are marked as down are included until the first node
    /// has connected. An earlier leader may have marked them before they could connect.
    /// </summary>
    internal static IReadOnlyList<string> Expected(ClusterState state)
    {
        var due = state.Nodes.Values.Where(n => Returns.IsDue(state, n.Id)).ToList();
        var hasNoneReturned = due.Count == state.Nodes.Count;
        return [.. due.Where(n => hasNoneReturned || n.Status == NodeStatus.NodeReady).Select(n => n.Id)];
    }

    private IReadOnlyList<string> Missing(ClusterState state) =>
        [.. _expected.Where(id => state.Nodes.ContainsKey(id) && Returns.IsDue(state, id))];

    private async Task UntilAsync(Func<ClusterState, bool> condition, CancellationToken cancellation)
    {
        var state = store.State;
        while (!condition(state))
            state = await store.WaitForRevisionAfterAsync(state.Revision, cancellation);
    }
}
