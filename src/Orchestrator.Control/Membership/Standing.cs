using Grpc.Core;
using Orchestrator.Control.Store;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Upgrading;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>
/// Finds out whether the cluster has continued without this server, because an administrator gave it up as lost. This
/// server then stops, and does not start again with its data. Otherwise two such servers could work as a second
/// cluster. It also stops beside a server whose release is too old, because Raft itself carries no release.
/// </summary>
internal sealed class Standing(ServerDirectory directory, ServerSettings settings, Identity identity)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1), s_pause = TimeSpan.FromSeconds(3);

    /// <summary>Asks all other servers. Those that do not answer soon are ignored.</summary>
    /// <exception cref="ServerStartException">The cluster has continued without this server, or is too old for it.
    /// </exception>
    public Task CheckAsync(CancellationToken cancellation) => CheckAsync(
        directory.Joining ?? directory.OtherServers(settings.ApiAddress), ownLevel: 0, cancellation);

    /// <summary>Returns false if <see cref="RunAsync"/> is about to stop this server.</summary>
    public async Task<bool> MayLeadAsync(CancellationToken cancellation)
    {
        try
        {
            await CheckAsync(cancellation);
            return true;
        }
        catch (ServerStartException)
        {
            return false;
        }
    }

    private async Task CheckAsync(IReadOnlyList<string> others, int ownLevel, CancellationToken cancellation)
    {
        if (directory.Outdated is { } known)
            throw new ServerStartException(known);
        var answers = (await Task.WhenAll(others.Select(address => AskAsync(address, cancellation)))).Zip(others)
            .Where(answer => answer.First is not null).Select(answer => (Address: answer.Second, Info: answer.First!))
            .ToList();
        var continued = answers.Find(answer => answer.Info.AbandonedServers.Any(s => s.Id == identity.Current.Id));
        if (continued.Address is not null)
            throw new ServerStartException(directory.Outdated = Continuing.Refusal(directory.Root, continued.Address));
        if (ReleaseWindow.RefuseServers(answers, ownLevel) is { } refusal)
            throw new ServerStartException(refusal);
    }

    /// <summary>
    /// Repeats the check while another server is unreachable, because that server may have continued the cluster alone.
    /// It also repeats it while the level of the cluster still admits servers that are too old.
    /// </summary>
    public async Task RunAsync(ReplicatedStore store, CancellationToken cancellation)
    {
        while (true)
        {
            await Tick.NextAsync(s_pause, cancellation);
            var level = store.State.Cluster is null ? 0 : store.State.FormatLevel;
            if (store.LeaderRaftAddress is null || store.Unreachable.Count > 0 || level < ReleaseWindow.OldestLevel)
                await CheckAsync(OthersIn(store.State), level, cancellation);
        }
    }

    private IReadOnlyList<string> OthersIn(ClusterState state) =>
        [.. (state.Cluster?.Servers ?? []).Where(s => s.Id != identity.Current.Id).Select(s => s.ApiAddress)];

    private async Task<GetClusterInfoResponse?> AskAsync(string address, CancellationToken cancellation)
    {
        try
        {
            using var channel = new ServerChannel([address], identity) { Patience = TimeSpan.Zero };
            return await new Model.Membership.MembershipClient(channel).DescribeClusterAsync(
                new GetClusterInfoRequest(), deadline: DateTime.UtcNow + s_patience, cancellationToken: cancellation);
        }
        catch (RpcException e) when (CallFailures.IsUnknownMethod(e))
        {
            // Only the first release lacks this call, and it knows no level.
            return new GetClusterInfoResponse();
        }
        catch (RpcException)
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }
}
