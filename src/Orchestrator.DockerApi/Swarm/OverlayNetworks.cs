using Grpc.Core;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Creates and removes the cluster's networks. A network with a stack's label joins that stack.</summary>
internal sealed class OverlayNetworks(MachineNetworks machine, ClusterCalls cluster, CancellationToken left)
{
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(25), s_patience = TimeSpan.FromSeconds(5);

    /// <returns>The id of the network.</returns>
    public async Task<string> CreateAsync(NetworkSpec wanted)
    {
        if (machine.List().Any(network => network.Name == wanted.Id))
            throw DockerException.Conflict($"network with name {wanted.Id} already exists");
        if (NetworkNames.Error(wanted.Id) is { } error)
            throw DockerException.OfSwarm(StatusCode.InvalidArgument, $"{ServiceFaults.BadName}: {error}");
        await (wanted.Labels.GetValueOrDefault(SwarmNames.StackLabel) is { Length: > 0 } stack
            ? AddToStackAsync(wanted, (await cluster.ListStacksAsync()).SpecOf(stack)) : AddToClusterAsync(wanted));
        await AwaitHereAsync(wanted.Id, true);
        return SwarmNames.IdOf("network", wanted.Id);
    }

    public async Task RemoveAsync(Network network)
    {
        if (network.Stack.Length == 0)
            await cluster.RemoveWhenReleasedAsync(
                StatusCode.FailedPrecondition, $"network {SwarmNames.IdOf("network", network.Id)} is in use by service",
                () => cluster.Api.RemoveNetworkAsync(new() { Name = network.Id }, cluster.Options).ResponseAsync);
        else
        {
            await cluster.RemoveAsync(new() { Stack = network.Stack, Network = network.Name });
            // The network ends with the replicas, so a deploy can follow `docker stack rm` at once.
            await cluster.AwaitRemovalAsync(await cluster.ListLeavingAsync(network.Stack));
        }
        await AwaitHereAsync(network.Id, false);
    }

    /// <summary>Waits until the networks of a removed stack are gone, because a deploy would take them for its own.
    /// </summary>
    public async Task AwaitRemovedStackAsync(string stack)
    {
        var networks = machine.List().Where(network => network.OfCluster?.Stack == stack).ToList();
        if (networks.Count == 0 || (await cluster.ListStacksAsync()).All.Any(known => known.Name == stack)
            || await cluster.ListLeavingAsync(stack) is not [_, ..] leaving)
            return;
        await cluster.AwaitRemovalAsync(leaving);
        await Task.WhenAll(networks.Select(network => AwaitHereAsync(network.Key, false)));
    }

    private async Task AddToStackAsync(NetworkSpec wanted, StackSpec stack)
    {
        var key = Declarations.NetworkKeysOf(stack).Choose(wanted.Id, SwarmNames.WithoutStack(stack.Name, wanted.Id));
        var network = new NetworkSpec(wanted) { Name = key, Id = wanted.Id == $"{stack.Name}_{key}" ? "" : wanted.Id };
        network.Labels.Remove(SwarmNames.StackLabel);
        await cluster.ApplyAsync(new() { Spec = new() { Name = stack.Name, Networks = { network } } });
    }

    private async Task AddToClusterAsync(NetworkSpec wanted)
    {
        var network = new CreateNetwork
        {
            Name = wanted.Id, Subnet = wanted.Subnet, Internal = wanted.Internal, Labels = { wanted.Labels },
            Encrypted = wanted.Encrypted, Ipv6 = wanted.Ipv6,
        };
        await cluster.Api.CreateNetworkAsync(new() { Network = network }, cluster.Options);
    }

    // The client's next request must see the change, but this node learns of it a moment after the servers.
    private async Task AwaitHereAsync(string key, bool exists)
    {
        bool IsHere() => machine.List().Any(network => network.Key == key && network.Gateway.Length > 0);
        for (var waited = TimeSpan.Zero; waited < s_patience && IsHere() != exists; waited += s_look)
            await Task.Delay(s_look, left);
    }
}
