using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Stacks;
using Orchestrator.Model;

namespace Orchestrator.Control.Sources;

/// <summary>The methods for Git sources, and the loop that follows them.</summary>
internal sealed class SourceMethods(ServerParts parts, NodeRelay relay, StackCalls stacks)
{
    private readonly GitOrders _orders = new GitOrders(relay, parts.Time);

    public void Bind(MethodBinder api)
    {
        var lookup = new SourceLookup(parts);
        var (setup, calls) = (new SourceSetup(parts, lookup, _orders), new SourceCalls(parts, lookup));
        api.Unary<SourceRequest, SourceStatus>("GitSources/AddSource", setup.AddAsync);
        api.Unary<SourceRequest, SourceStatus>("GitSources/UpdateSource", setup.UpdateAsync);
        api.Unary<RotateSourceKeyRequest, RotateSourceKeyResponse>("GitSources/RotateSourceKey", setup.RotateAsync);
        api.Unary<SetSourceVariablesRequest, SourceStatus>("GitSources/SetSourceVariables", setup.SetVariablesAsync);
        api.Unary<ListSourcesRequest, ListSourcesResponse>("GitSources/ListSources", calls.ListAsync);
        api.Unary<RemoveSourceRequest, Nothing>("GitSources/RemoveSource", calls.RemoveAsync);
        api.Unary<PauseSourceRequest, Nothing>("GitSources/PauseSource", calls.PauseAsync);
        api.Unary<SyncSourceRequest, SourceStatus>("GitSources/SyncSource", calls.SyncAsync);
        api.Unary<DeployFromSourceRequest, SourceRunName>("GitSources/DeployFromSource", calls.DeployAsync);
        api.Unary<SourceRunName, Nothing>("GitSources/ApproveRun", calls.ApproveAsync);
        api.Unary<CheckRunRequest, Nothing>("GitSources/CheckRun", new RunCheck(lookup, stacks).CheckAsync);
        api.Stream<ReadRunLogRequest, RunLogPart>("GitSources/ReadRunLog", calls.ReadLogAsync);
    }

    public void Lead(LeaderWork work)
    {
        var watches = new Watches(parts.Store, parts.Leader, parts.Time);
        var shared = new SourceParts(work, work.Keep(new SourceWork(work)), _orders, stacks, watches);
        work.AddLoop("Git sources", new SourceLoop(shared).RunAsync);
    }
}
