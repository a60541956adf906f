using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Audit;

/// <summary>Lists the audit records of the stacks that a caller owns.</summary>
internal sealed class AuditReader(ReplicatedStore store, AuditWriter writer)
{
    public async Task<AuditRecords> ListAsync(ListAuditRequest request, Caller caller, CancellationToken cancellation)
    {
        if (request.Stack.Length > 0)
            caller.Need(Right.Own, request.Stack);
        await writer.FlushAsync();
        await store.ReadBarrierAsync(cancellation);
        var state = store.State;
        var found = state.Audit.Records.Where(r => caller.Rights.Has(Right.Own, r.Stack) && Fits(r, request))
            .Where(record => record.AtMs >= EndedNames.FirstShownMs(state, caller.Rights, record.Stack));
        return new() { Records = { request.Last > 0 ? found.TakeLast(request.Last) : found } };
    }

    private static bool Fits(AuditRecord record, ListAuditRequest request) =>
        record.AtMs >= request.SinceMs && record.Number > request.After
        && (request.UntilMs == 0 || record.AtMs < request.UntilMs)
        && (request.Stack.Length == 0 || record.Stack == request.Stack)
        && (request.User.Length == 0 || record.User == request.User || record.User.Split(':', 2)[^1] == request.User);
}
