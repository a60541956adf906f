using Microsoft.Extensions.Logging;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Store;

/// <summary>
/// Counts violated invariants of the cluster's state, and logs each one once. The server continues, because a stop
/// would not repair the state.
/// </summary>
internal sealed class LawCheck(ILogger log)
{
    private readonly HashSet<string> _logged = new(StringComparer.Ordinal);
    private long _broken;

    public long Broken => Interlocked.Read(ref _broken);

    /// <summary>
    /// Logs and counts the invariants of the cluster's state that the last change has violated. It is called after each
    /// change.
    /// </summary>
    public void Check(ClusterState state)
    {
        foreach (var broken in state.BrokenLaws)
        {
            Interlocked.Increment(ref _broken);
            if (_logged.Add(broken.Law))
                log.LogError(
                    "the change of revision {Revision} violates the invariant \"{Law}\" ({Details}): "
                    + "this is a bug of orcd, please report it",
                    state.Revision, broken.Law, broken.Details);
        }
    }
}
