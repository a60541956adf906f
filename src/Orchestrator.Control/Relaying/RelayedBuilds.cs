using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Policies;
using Orchestrator.Control.Secrets;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Oci;

namespace Orchestrator.Control.Relaying;

/// <summary>Passes builds on to the node that the client names.</summary>
internal sealed class RelayedBuilds(NodeRelay relay, NodeLogins logins)
{
    public void Bind(MethodBinder api)
    {
        api.Duplex<BuildInput, BuildOutput>("LocalBuilds/Build", BuildAsync);
        api.Unary<PruneBuildCacheRequest, PruneBuildCacheResponse>("LocalBuilds/PruneCache", PruneCacheAsync);
    }

    private async Task BuildAsync(
        IAsyncStreamReader<BuildInput> requests, IServerStreamWriter<BuildOutput> responses, ServerCallContext context)
    {
        if (!await requests.MoveNext(context.CancellationToken) || requests.Current.Options is null)
            throw Refusals.Invalid("the first message of a build must contain its options");
        var state = await relay.ReadStateAsync(context.CancellationToken);
        if (relay.Confine(context).Distrust(requests.Current.Options.Untrusted) is { IsOn: true } confinement)
            requests.Current.Options = Confine(requests.Current.Options, confinement, state);
        var node = await relay.FindBuilderAsync(context);
        Isolate(requests.Current.Options, Caller.Of(context), state, node);
        using var loan = logins.Lend(node.Id, BuildImages.Of(requests.Current.Options, node));
        await relay.CallAsync<BuildOutput>(
            node, RelayedContainers.FromCurrent(requests), responses.WriteAsync, context);
    }

    private static void Isolate(BuildOptions options, Caller caller, ClusterState state, Node node)
    {
        if (!Enum.IsDefined(options.Isolation))
            throw Refusals.Invalid($"isolation is {(int)options.Isolation}; it must be {IsolationLevels.Accepted}");
        var demands = BuildDemands.Of(state, caller.Rights, caller.Stack, options.Tags, ImageReference.Complete);
        var ofStranger = BuildDemands.OfStranger(state, caller.Stack, caller.Login, options.Untrusted);
        options.Isolation = options.Isolation.AtLeast(demands.Isolation).AtLeast(ofStranger.Isolation);
        // Before the first apply, only the client knows the stack of an image, and it has asked for that stack's list.
        var knowsBetter = caller is { Rights.OwnsCluster: true, Stack: Rights.Cluster } && options.Egress is not null;
        options.Egress = knowsBetter ? options.Egress : demands.Egress;
        options.Egress ??= ofStranger.Egress;
        if (options is { Isolation: not Isolation.None, Network: "host" })
            throw Refusals.Invalid($"the network host cannot be used with the isolation {options.Isolation.Word()}");
        if (BuildNodes.FindObstacle(node, options.Isolation) is { } obstacle)
            throw Refusals.Precondition(obstacle);
    }

    // The node checks the steps, because they depend on arguments and on the triggers of base images.
    private static BuildOptions Confine(BuildOptions sent, Confinement confinement, ClusterState state)
    {
        var options = confinement.Copy(sent, BuildOptions.Parser);
        options.Scope = confinement.Scope;
        foreach (var tag in options.Tags)
            confinement.Demand(() => [options.Scope.NeedToBuild(ImageReference.Complete(tag))]);
        confinement.Demand(() => [NeedOfNetwork(options.Network, options.Scope.Stack, state)]);
        var quota = state.Accounts.PolicyOf(PreviewNames.RootOf(options.Scope.Stack)).Quota ?? new();
        options.MemoryBytes = (long)Limit(options.MemoryBytes, quota.MemoryBytes);
        options.Cpus = Limit(options.Cpus * 1e9, quota.NanoCpus) / 1e9;
        return options;
    }

    private static Need? NeedOfNetwork(string network, string stack, ClusterState state) => network switch
    {
        "" or "default" or "bridge" or "none" => null,
        "host" => new("the build's network", "namespace", "network"),
        _ => state.Networks.GetValueOrDefault(network)?.Stack == stack ? null
            : new("the build's network", "network", network),
    };

    private static double Limit(double asked, long quota) =>
        quota == 0 || (asked >= 1 && asked < quota) ? asked : quota;

    private async Task<PruneBuildCacheResponse> PruneCacheAsync(
        PruneBuildCacheRequest request, ServerCallContext context) => await relay.AskAsync<PruneBuildCacheResponse>(
        await relay.FindNamedAsync(context), NodeRelay.Only(request), context);
}
