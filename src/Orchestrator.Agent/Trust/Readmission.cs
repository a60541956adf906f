using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Transport;

namespace Orchestrator.Agent.Trust;

/// <summary>Reconnects a node whose certificate expired while its machine was off. It renews the certificate by the
/// expired one, or else by a join token. The node keeps its identity.</summary>
internal sealed class Readmission(
    AgentOptions options, NodeMembership membership, ServerChannel servers, ILogger logger)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(10);

    /// <summary>Returns whether the servers refused the certificate.</summary>
    public static bool IsNeeded(Exception e) => e is RpcException { StatusCode: StatusCode.Unauthenticated };

    /// <summary>Tries to renew the certificate. If the servers refuse, this method waits before it returns, because
    /// another attempt can succeed only after an administrator has acted.</summary>
    public async Task TryAsync(CancellationToken cancellation)
    {
        try
        {
            await new CertificateRenewal(membership.Identity, servers, options.Time).RenewAsync(cancellation);
            Report("renewed");
        }
        catch (RpcException e) when (ServerChannel.IsServersFault(e))
        {
            logger.LogWarning("this node's certificate could not be renewed; trying again: {Reason}", e.Status.Detail);
        }
        catch (RpcException e) when (!cancellation.IsCancellationRequested)
        {
            if (!await JoinAsync(e.Status.Detail, cancellation))
                await Task.Delay(s_pause, options.Time, cancellation);
        }
    }

    private async Task<bool> JoinAsync(string refusal, CancellationToken cancellation)
    {
        if (options.Token is not { } token)
        {
            logger.LogError(
                "the servers refuse to renew this node's certificate: {Reason}. Start the agent with --token to join "
                + "the cluster again; `orc cluster info --tokens` on a server prints it",
                refusal);
            return false;
        }
        logger.LogWarning(
            "the servers refuse to renew this node's certificate: {Reason}. The node now joins again with its token",
            refusal);
        try
        {
            var joined = await Joiner.JoinAsync(
                membership.Servers, token, options.Hostname, cancellation, membership.Identity.Current);
            membership.Identity.Replace(joined.Credentials);
            Report("joined again");
            return true;
        }
        catch (JoinException e)
        {
            logger.LogError("the node could not join the cluster: {Reason}", e.Message);
            return false;
        }
    }

    private void Report(string outcome) => logger.LogInformation(
        "{Outcome}: this node's certificate lasts until {Until:u}",
        outcome, membership.Identity.Current.Certificate.NotAfter.ToUniversalTime());
}
