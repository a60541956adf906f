using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Secrets;
using Orchestrator.Model;

namespace Orchestrator.Control.Nodes;

/// <summary>The methods for nodes and their agents, and the loop that notices silent nodes.</summary>
internal static class NodeMethods
{
    public static void Bind(MethodBinder api, ServerParts parts, RegistryLogins logins, NodeLogins needs)
    {
        var nodes = new NodeCalls(parts.Store, parts.Proposals, parts.Leader);
        api.Read<ListNodesRequest, ListNodesResponse>("Api/ListNodes", (state, _) => nodes.List(state));
        api.Unary<UpdateNodeRequest, UpdateNodeResponse>("Api/UpdateNode", nodes.UpdateAsync);
        api.Unary<RemoveNodeRequest, RemoveNodeResponse>("Api/RemoveNode", nodes.RemoveAsync);
        var forecasts = new ForecastCalls(parts.Store, parts.Proposals, parts.Leader);
        api.Unary<ForecastLossRequest, Forecast>("Api/ForecastLoss", (r, _, stop) => forecasts.LoseAsync(r, stop));
        api.Unary<ForecastDrainRequest, Forecast>("Api/ForecastDrain", (r, _, stop) => forecasts.DrainAsync(r, stop));
        var others = new UnlockedServers(parts.HeldKey, parts.Identity, parts.Store);
        var secrets = new ReplicaSecrets(parts.Store, parts.Key);
        new DispatcherEndpoint(parts.Leader, secrets, logins, needs, others).Bind(api);
    }

    public static void Lead(LeaderWork work) => work.AddLoop("liveness", new LivenessLoop(work).RunAsync);
}
