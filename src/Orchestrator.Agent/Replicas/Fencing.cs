using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>
/// Stops replicas that must not run twice when no server has answered for too long, because the servers may start them
/// elsewhere. This class sends the stop signal. If a container still runs a little later, the process that supervises
/// containers (`orc-runtime keeper`) kills it.
/// </summary>
internal sealed class Fencing(ReplicaTable replicas, NodeLease lease, TimeProvider time)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <returns>A task that runs until it is cancelled.</returns>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Tick.NextAsync(s_pause, time, cancellationToken);
            foreach (var replica in replicas.All.Where(r => !r.Observed.State.IsFinal()))
                if (!lease.TryExtend(replica.Assignment) && lease.IsOver(replica.Assignment.Spec))
                    replica.Fence();
        }
    }
}
