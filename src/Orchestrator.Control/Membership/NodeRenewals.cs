using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>Decides whether a node gets a new certificate for its expired one.</summary>
internal sealed class NodeRenewals(Proposals proposals, TimeProvider time)
{
    // Limits the log messages, because an agent that was refused tries again every few seconds.
    private RefusalLog? _refusals;

    /// <summary>Accepts or refuses the request of a node for a new certificate.</summary>
    /// <exception cref="RpcException">The node gets no certificate.</exception>
    public async Task AdmitAsync(Caller caller, ILogger logger, CancellationToken cancellation)
    {
        var now = time.GetUtcNow();
        if (caller.IsFormerNode && !CertificateLife.IsRenewable(caller.Until, now))
            throw Refuse(
                caller, logger, Refusals.Precondition($"its certificate expired on {caller.Until:u}, over a year ago"));
        var result = await proposals.ProposeAsync(
            new Operation { RenewNode = Renewal(caller, now) }, "", caller.Actor, cancellation);
        if (result.Refusal is { } refusal)
            throw Refuse(caller, logger, Refusals.Of(refusal));
        if (caller.IsFormerNode)
            logger.LogInformation(
                "node {Id} gets a new certificate: its last one expired on {Until:u}, while it was off",
                caller.Id, caller.Until);
    }

    private static RenewNode Renewal(Caller caller, DateTimeOffset now)
    {
        // A certificate expires too late if the clock of the server that signed it was ahead. The cluster stores the
        // latest expiry date that the node has shown. It refuses the node's expired certificates with an earlier date.
        // So limit the stored date, because the node's next certificate would otherwise be refused, too.
        var last = now + CertificateLife.Whole - TimeSpan.FromSeconds(1);
        var shown = caller.Until < last ? caller.Until : last;
        return new()
        {
            NodeId = caller.Id,
            ShownUntilMs = shown.ToUnixTimeMilliseconds(),
            Expired = caller.IsFormerNode,
        };
    }

    private RpcException Refuse(Caller caller, ILogger logger, RpcException refusal)
    {
        _refusals ??= new RefusalLog(logger, time);
        _refusals.Report(caller.Peer, $"node {caller.Id} gets no new certificate: {refusal.Status.Detail}");
        return refusal;
    }
}
