using Grpc.Core;
using Orchestrator.Control.Store;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>
/// Finds out whether the cluster has continued without this server, because an administrator gave it up as lost. This
/// server then stops, and does not start again with its data. Otherwise two such servers could work as a second
/// cluster.
/// </summary>
internal sealed class Standing(ServerDirectory directory, ServerSettings settings, Identity identity)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1), s_pause = TimeSpan.FromSeconds(3);

    /// <summary>Asks all other servers. Those that do not answer soon are ignored.</summary>
    /// <exception cref="ServerStartException">The cluster has continued without this server.</exception>
    public Task CheckAsync(CancellationToken cancellation) =>
        CheckAsync(directory.OtherServers(settings.ApiAddress), cancellation);

    private async Task CheckAsync(IReadOnlyList<string> others, CancellationToken cancellation)
    {
        if (directory.Outdated is null)
        {
            var answers = await Task.WhenAll(others.Select(address => AskAsync(address, cancellation)));
            directory.Outdated = answers.FirstOrDefault(a => a is not null);
        }
        if (directory.Outdated is { } reason)
            throw new ServerStartException(reason);
    }

    /// <summary>
    /// Repeats the check while another server is unreachable, because that server may have continued the cluster alone.
    /// </summary>
    public async Task RunAsync(ReplicatedStore store, CancellationToken cancellation)
    {
        while (true)
        {
            await Tick.NextAsync(s_pause, cancellation);
            if (store.LeaderRaftAddress is null || store.Unreachable.Count > 0)
                await CheckAsync(OthersIn(store.State), cancellation);
        }
    }

    private IReadOnlyList<string> OthersIn(ClusterState state) =>
        [.. (state.Cluster?.Servers ?? []).Where(s => s.Id != identity.Current.Id).Select(s => s.ApiAddress)];

    private async Task<string?> AskAsync(string address, CancellationToken cancellation)
    {
        try
        {
            using var channel = new ServerChannel([address], identity) { Patience = TimeSpan.Zero };
            var info = await new Model.Membership.MembershipClient(channel).DescribeClusterAsync(
                new GetClusterInfoRequest(), deadline: DateTime.UtcNow + s_patience, cancellationToken: cancellation);
            return info.AbandonedServers.Any(s => s.Id == identity.Current.Id)
                ? Continuing.Refusal(directory.Root, address) : null;
        }
        catch (RpcException)
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }
}
