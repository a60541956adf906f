using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Control.Trust;

/// <summary>
/// Finds out whether the other servers refuse this one because its certificate was revoked. Such a server gets no more
/// changes, so its own copy of the state does not contain the revocation. It must answer no calls, because its answers
/// would be outdated.
/// </summary>
internal sealed class OwnAdmission(ReplicatedStore store, Identity identity, ILogger logger)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1), s_attempt = TimeSpan.FromSeconds(2);

    private volatile string? _refusal;

    /// <summary>The reason why the other servers refuse this one, or null if they do not.</summary>
    public string? Refusal => _refusal;

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var before = _refusal;
            _refusal = store.LeaderRaftAddress is null ? await AskOthersAsync(cancellation) : null;
            if (_refusal is { } refusal && before is null)
                logger.LogError(
                    "the other servers refuse this server, so it answers no calls any more: {Reason}", refusal);
            await Tick.NextAsync(s_pause, cancellation);
        }
    }

    private async Task<string?> AskOthersAsync(CancellationToken cancellation)
    {
        foreach (var server in (store.State.Cluster?.Servers ?? []).Where(s => s.Id != identity.Current.Id))
            if (await RefusalOfAsync(server, cancellation) is { } refusal)
                return refusal;
        return null;
    }

    private async Task<string?> RefusalOfAsync(ServerMember server, CancellationToken cancellation)
    {
        try
        {
            using var channel = new ServerChannel([server.ApiAddress], identity) { Patience = TimeSpan.Zero };
            await new Model.Membership.MembershipClient(channel).DescribeClusterAsync(
                new GetClusterInfoRequest(), deadline: DateTime.UtcNow + s_attempt, cancellationToken: cancellation);
            return null;
        }
        catch (RpcException e)
        {
            cancellation.ThrowIfCancellationRequested();
            return e.StatusCode == StatusCode.Unauthenticated ? e.Status.Detail : null;
        }
    }
}
