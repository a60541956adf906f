using Grpc.Core;
using Orchestrator.Control.Store.Members;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>
/// Lets a server leave the Raft group and join it again with empty data. This is needed if its data is damaged, or
/// differs from that of the other servers. It uses the API of the other servers.
/// </summary>
internal sealed class Rejoining(ServerDirectory directory, ServerSettings settings, Identity identity)
{
    private static readonly TimeSpan s_attempt = TimeSpan.FromSeconds(30);

    public RejoinSteps Steps => new(LeaveAsync, JoinAsync, () => directory.OtherServers(settings.ApiAddress).Count > 0);

    private Task LeaveAsync(CancellationToken cancellation) => CallAsync(async client =>
        await client.RemoveServerAsync(
            new RemoveServerRequest { Id = identity.Current.Id },
            deadline: DateTime.UtcNow + s_attempt, cancellationToken: cancellation));

    private Task JoinAsync(CancellationToken cancellation) => CallAsync(async client =>
        await client.AddServerAsync(
            new AddServerRequest { Server = settings.Member(identity.Current.Id), KnownLevel = FormatLevel.Newest },
            deadline: DateTime.UtcNow + s_attempt, cancellationToken: cancellation));

    private async Task CallAsync(Func<Model.Membership.MembershipClient, Task> call)
    {
        using var servers = Others();
        try
        {
            await call(new(servers));
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
        {
            throw new InvalidOperationException(
                $"{e.Status.Detail}; if another server is down, start it, and if it is lost for good, run "
                + "`orcd continue-alone` on the remaining one");
        }
    }

    private ServerChannel Others()
    {
        var others = directory.OtherServers(settings.ApiAddress);
        return others.Count > 0
            ? new ServerChannel(others, identity)
            : throw new InvalidOperationException(
                $"this server cannot join the cluster again, because its file {directory.AdminContext} names no other "
                + "server");
    }
}
