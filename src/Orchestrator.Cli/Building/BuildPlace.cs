using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Building;

/// <summary>Chooses where a command builds: on this machine if its agent answers, and otherwise on a node.</summary>
/// <param name="Node">The node that the user has named, or null.</param>
/// <param name="Progress">The value of <c>--progress</c>.</param>
internal sealed record BuildPlace(string? Node, string Progress)
{
    public static Option<string?> Option() => Flag.Text(
        "--build-node", "NODE", "build on this node [this machine if it has an agent, else the node with the cache]");

    /// <summary>Makes the session send its builds to the chosen place.</summary>
    /// <param name="images">The names of all images that the command builds. They are built on one node, because a
    /// build can use the image of another one.</param>
    /// <exception cref="RefusedException">Neither this machine nor the cluster can build.</exception>
    public async Task ChooseAsync(Session session, IEnumerable<string> images, CancellationToken cancellation)
    {
        var obstacle = Node is null ? session.FindEngineObstacle() : "";
        if (obstacle is null)
            return;
        if (Node is null && !session.HasContext)
            throw new RefusedException(
                $"{obstacle}. To build on a cluster, choose one with `orc context use`", ExitCode.Unreachable);
        var chosen = await AskAsync(session, images, cancellation);
        session.UseClusterAsEngine(new(BuildNodes.Header, chosen.NodeId));
        if (Progress is not ("quiet" or "rawjson"))
            session.Error.WriteLine($"building on node {Text.OneLine(chosen.Hostname)}");
    }

    private async Task<ChooseBuilderResponse> AskAsync(
        Session session, IEnumerable<string> images, CancellationToken cancellation)
    {
        var request = new ChooseBuilderRequest
        {
            Node = Node ?? "", Images = { images.Select(ImageReference.Complete) },
        };
        try
        {
            return await new Builders.BuildersClient(session.Servers)
                .ChooseAsync(request, cancellationToken: cancellation);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.FailedPrecondition)
        {
            throw new RefusedException(e.Status.Detail);
        }
        catch (RpcException e) when (Session.IsUnknownMethod(e))
        {
            throw new RefusedException("the servers are of an earlier release, which builds only on workers");
        }
    }
}
