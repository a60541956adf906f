using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.Cli.Building;

/// <summary>Chooses where a command builds: on this machine if its agent answers, and otherwise on a node.</summary>
/// <param name="Node">The node that the user has named, or null.</param>
/// <param name="Progress">The value of <c>--progress</c>.</param>
internal sealed record BuildPlace(string? Node, string Progress)
{
    /// <summary>True if the command often builds nothing, so that only a real build names its machine.</summary>
    public bool MayNotBuild { get; init; }

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(3);

    /// <summary>True if the builds are for an untrusted preview.</summary>
    public bool IsUntrusted { get; init; }

    public static Option<string?> Option() => Flag.Text(
        "--build-node", "NODE", "build on this node [this machine if it has an agent, else the node with the cache]");

    /// <summary>Makes the session send its builds to the chosen place.</summary>
    /// <exception cref="RefusedException">Neither this machine nor the cluster can build.</exception>
    public Task ChooseAsync(Session session, CancellationToken cancellation) =>
        ChooseAsync(session, new ChooseBuilderRequest(), needsCluster: false, cancellation);

    /// <summary>Chooses the machines for the platforms that the options of `orc build` name.</summary>
    /// <exception cref="RefusedException">A platform has no machine.</exception>
    public async Task<BuildRoute> RouteAsync(Session session, BuildOptions options, CancellationToken cancellation)
    {
        var request = new ChooseBuilderRequest { Images = { options.Tags }, Isolation = options.Isolation };
        List<string> platforms = [.. options.Platforms.Distinct()];
        if (platforms.Exists(platform => BuildSites.Shorten(platform) != BuildSite.Here.Platform))
            request.Wishes.Add(new BuildWish());
        var sites = await ChooseAsync(session, request, needsCluster: platforms.Count > 1, cancellation);
        var found = (sites with { IsPinned = Node is not null }).Find(platforms, warning => session.Warn([warning]));
        var route = new BuildRoute(session, found, Progress, sites.IsMixed)
        {
            Demanded = sites.Cluster.Demanded, Egress = sites.Cluster.Egress,
        };
        if (found.Count == 1)
            route.EnterFirst();
        return route;
    }

    /// <summary>Chooses the machines, and makes the session send its builds to the usual one.</summary>
    /// <param name="request">The images that the command builds. Without wishes, a machine with an agent does not ask
    /// the servers.</param>
    /// <param name="needsCluster">False if this machine may build alone when the servers do not answer.</param>
    /// <exception cref="RefusedException">Neither this machine nor the cluster can build.</exception>
    public async Task<BuildSites> ChooseAsync(
        Session session, ChooseBuilderRequest request, bool needsCluster, CancellationToken cancellation)
    {
        var obstacle = Node is null ? session.FindEngineObstacle() : "";
        var asked = new ChooseBuilderRequest
        {
            Node = Node ?? "", Images = { request.Images.Select(ImageReference.Complete) }, Wishes = { request.Wishes },
            HasAgent = obstacle is null, Isolation = request.Isolation, Stack = request.Stack, Untrusted = IsUntrusted,
        };
        if (obstacle is null)
            return new BuildSites(BuildSite.Here, await AskForOthersAsync(session, asked, needsCluster, cancellation));
        if (Node is null && !session.HasContext)
            throw new RefusedException(
                $"{obstacle}. To build on a cluster, choose one with `orc context use`", ExitCode.Unreachable);
        var chosen = await AskAsync(session, asked, cancellation);
        var sites = new BuildSites(new BuildSite(chosen.NodeId, chosen.Hostname, chosen.Platform), chosen)
        {
            IsPinned = Node is not null && chosen.Targets.SelectMany(each => each.Platforms).Distinct().Count() <= 1,
        };
        sites.Usual.Enter(session);
        if (Progress is not ("quiet" or "rawjson") && !sites.IsMixed && !MayNotBuild)
            session.Error.WriteLine($"building on {sites.Usual}");
        return sites;
    }

    // This machine can build, so it needs the servers only to learn of other platforms.
    private static async Task<ChooseBuilderResponse> AskForOthersAsync(
        Session session, ChooseBuilderRequest request, bool needsCluster, CancellationToken cancellation)
    {
        if (request.Wishes.Count == 0 || !session.HasContext)
            return new ChooseBuilderResponse();
        using var patience = new TimeLimit(needsCluster ? Timeout.InfiniteTimeSpan : s_patience, cancellation);
        try
        {
            return await new Builders.BuildersClient(session.Servers)
                .ChooseAsync(request, cancellationToken: patience.Token);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.FailedPrecondition)
        {
            return new ChooseBuilderResponse();
        }
        catch (Exception e) when (e is RpcException or RefusedException or OperationCanceledException
            && !needsCluster && !cancellation.IsCancellationRequested)
        {
            session.Warn(["the cluster does not say which platforms its nodes have, so this machine builds alone"]);
            return new ChooseBuilderResponse();
        }
    }

    private static async Task<ChooseBuilderResponse> AskAsync(
        Session session, ChooseBuilderRequest request, CancellationToken cancellation)
    {
        try
        {
            return await new Builders.BuildersClient(session.Servers)
                .ChooseAsync(request, cancellationToken: cancellation);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.FailedPrecondition)
        {
            throw new RefusedException(e.Status.Detail);
        }
    }
}
