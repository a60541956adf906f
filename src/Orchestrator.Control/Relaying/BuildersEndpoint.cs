using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Images;

namespace Orchestrator.Control.Relaying;

/// <summary>Tells a client which node builds its images.</summary>
internal sealed class BuildersEndpoint(NodeRelay relay, Leader leader)
{
    public void Bind(MethodBinder api)
    {
        api.Unary<ChooseBuilderRequest, ChooseBuilderResponse>("Builders/Choose", ChooseAsync);
    }

    private async Task<ChooseBuilderResponse> ChooseAsync(ChooseBuilderRequest request, ServerCallContext context)
    {
        var work = await leader.CurrentAsync(context.CancellationToken);
        var state = await relay.ReadStateAsync(context.CancellationToken);
        var node = request.Node.Length > 0 ? Lookup.Node(state, request.Node)
            : BuildNodes.Choose(state.Nodes.Values, work.Sessions.Images.Nodes, request.Images.ToHashSet())
                ?? throw Refusals.Precondition(
                    "no node can build: it must be ready, not drained, of this release, and allowed by the label "
                    + $"{BuildNodes.Label}; `orc node ls` lists the nodes");
        return BuildNodes.FindObstacle(node) is { } obstacle ? throw Refusals.Precondition(obstacle)
            : new() { NodeId = node.Id, Hostname = node.Hostname };
    }
}
