using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Trust;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Agent.Leaving;

/// <summary>Asks the servers to remove the record of this node.</summary>
internal sealed class NodeRecordRemoval(AgentOptions options, bool force, Action<string> say)
{
    // The node first asks the servers whether it may leave, and then asks them to remove its record. The first timeout
    // gives them enough time to elect another leader. If no server answers in that time, the second request needs only
    // a short timeout.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(8), s_secondPatience = TimeSpan.FromSeconds(2);

    private bool _isSilent;

    /// <summary>Asks the servers to remove the record. If <paramref name="checkOnly"/> is true, they only say whether
    /// they would remove it.</summary>
    /// <exception cref="LeaveException">The servers refuse or do not answer, and `force` is not set.</exception>
    public async Task TellAsync(bool checkOnly, CancellationToken cancellation)
    {
        // If this node has no credentials, an earlier attempt to leave has already removed its record.
        if (!Credentials.Exist(Path.Combine(options.DataDirectory, "agent")))
            return;
        var membership = await NodeMembership.OpenAsync(options, NullLogger.Instance, cancellation);
        var patience = _isSilent ? s_secondPatience : s_patience;
        using var servers = new ServerChannel(membership.Servers, membership.Identity) { Patience = patience };
        var client = new Membership.MembershipClient(servers);
        var request = new LeaveClusterRequest { Force = force, CheckOnly = checkOnly };
        try
        {
            var deadline = DateTime.UtcNow + patience;
            await client.LeaveClusterAsync(request, deadline: deadline, cancellationToken: cancellation);
        }
        catch (RpcException e) when (!cancellation.IsCancellationRequested)
        {
            _isSilent = ServerChannel.IsServersFault(e) || e.StatusCode == StatusCode.DeadlineExceeded;
            var reason = _isSilent
                ? $"no server answers: {CallFailures.Describe(e)}"
                : e.Status.Detail;
            if (!force)
                throw new LeaveException($"{reason}. Use --force to leave the cluster anyway");
            if (!checkOnly)
                say(
                    $"The servers still list this node ({reason}). To remove it there, run on one of them: orc node rm "
                    + $"--force {membership.Identity.Current.Id}");
        }
    }
}
