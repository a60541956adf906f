using System.Security.Cryptography;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Orchestrator.Transport;

namespace Orchestrator.Agent.Trust;

/// <summary>Renews this node's certificates after each step of a rotation of the cluster's CA. This happens beside the
/// session, so that a node with a full disk stays in the cluster.</summary>
internal sealed class AuthorityFollower(
    Identity identity, CallInvoker servers, Func<CancellationToken, Task> renewServing, TimeProvider time,
    ILogger logger, CancellationToken stopping)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30), s_pause = TimeSpan.FromSeconds(5);

    private Task _renewal = Task.CompletedTask;

    /// <summary>The step at which this node got its certificate.</summary>
    public int Step => identity.Current.Trusted.Step;

    /// <summary>Starts a renewal if the cluster is at another step. This method returns at once.</summary>
    public void Follow(int step)
    {
        if (step != Step && _renewal.IsCompleted)
            _renewal = Task.Run(RenewAsync, stopping);
    }

    private async Task RenewAsync()
    {
        using var late = new TimeLimit(s_patience, time, stopping);
        try
        {
            // The node's own certificate comes last, because its step tells the servers that both are renewed.
            await late.RunAsync("the renewal", renewServing);
            await late.RunAsync("the renewal", new CertificateRenewal(identity, servers, time).RenewAsync);
        }
        catch (Exception e) when (!stopping.IsCancellationRequested
            && e is RpcException or IOException or CryptographicException or OperationCanceledException)
        {
            logger.LogWarning(
                "this node cannot follow the rotation of the cluster's CA; trying again: {Reason}",
                e is RpcException rpc ? rpc.Status.Detail : e.Message);
            await Task.Delay(s_pause, time, stopping);
        }
    }
}
