using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model.Images;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Images;

/// <summary>Waits after a push until a second node has the image, so that the image survives the loss of one
/// node.</summary>
internal sealed class CopyWait(ReplicatedStore store, TimeProvider time)
{
    // A push does not wait longer than this, because copying a large image may take long on a slow network. The second
    // node then gets its copy later.
    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(5);

    public async Task WaitAsync(string repository, string digest, CancellationToken cancellation)
    {
        using var limit = new TimeLimit(s_longest, time, cancellation);
        try
        {
            for (var state = store.State; IsLacking(state, repository, digest);)
                state = await store.WaitForRevisionAfterAsync(state.Revision, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            // If no second node has the image in time, the push has succeeded anyway, because its change is committed.
        }
    }

    private static bool IsLacking(ClusterState state, string repository, string digest) =>
        state.Registry.Find(repository, digest) is { NodeIds.Count: 1 } manifest && CopyRules.Wanted(state.Cluster) > 1
        && state.Nodes.Values.Any(node => CopyRules.IsLive(node) && !manifest.NodeIds.Contains(node.Id));
}
