using Orchestrator.Control.Store;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Calls;

internal static class StateReads
{
    /// <summary>Returns the part of the state that a call may work on. It first waits until this server has applied all
    /// acknowledged changes, so that users see their own.</summary>
    public static async Task<ClusterState> ReadAsync(
        this ReplicatedStore store, Caller caller, CancellationToken cancellation)
    {
        if (!caller.AcceptsStale)
            await store.ReadBarrierAsync(cancellation);
        return caller.See(store.State);
    }
}
