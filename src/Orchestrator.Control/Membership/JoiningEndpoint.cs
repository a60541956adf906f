using System.Security.Cryptography;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

/// <summary>
/// Issues certificates to machines that have a join token. Clients of this gRPC service need no certificate, because
/// they do not have one yet. Only the leader issues certificates, because only it surely knows which tokens are still
/// valid.
/// </summary>
internal sealed class JoiningEndpoint(
    ReplicatedStore store, Proposals proposals, TimeProvider time, RefusalLog refusals, ILogger logger)
{
    private const int HostnameMost = 253;

    public void Bind(MethodBinder api)
    {
        api.Unary<GetAuthorityRequest, GetAuthorityResponse>("Joining/GetAuthority", GetAuthorityAsync);
        api.Unary<JoinRequest, JoinResponse>("Joining/Join", JoinAsync);
    }

    private Task<GetAuthorityResponse> GetAuthorityAsync(GetAuthorityRequest request, ServerCallContext context) =>
        Task.FromResult(new GetAuthorityResponse { CaCertificatePem = Cluster().CaCertificatePem });

    private async Task<JoinResponse> JoinAsync(JoinRequest request, ServerCallContext context)
    {
        await store.ReadBarrierAsync(context.CancellationToken);
        var (cluster, access) = (Cluster(), store.State.Access);
        if (TokenCheck.RoleOf(request.Token, cluster, access, proposals.NowMs) is not { } role)
            throw Refuse(TokenCheck.RecordOf(request.Token, access) is not null, Caller.Of(context));
        if (TokenCheck.RecordOf(request.Token, access) is { } token
            && store.State.Accounts.FindIssued(LoginKind.Join, token.Id) is { } issued && issued.Rests())
            throw Refusals.Unauthenticated(RestingRecords.Explain(issued));
        var id = FormerId(Caller.Of(context), role) ?? NewId();
        var mark = access.MarkOf(RevocationCheck.KindOf(role), id);
        var asked = request.CertificateRequest.ToByteArray();
        var authority = CertificateAuthority.Of(cluster, role);
        var certificate = authority.Sign(asked, role, id, time.GetUtcNow(), mark)
            ?? throw Refusals.Invalid("the certificate request is malformed: expected PKCS#10 in DER, signed by its own key");
        var hostname = ShortText.Line(request.Hostname, HostnameMost);
        logger.LogInformation("{Role} {Id} ({Hostname}) got a certificate", role.Name(), id, hostname);
        return new JoinResponse
        {
            NodeId = id,
            CertificatePem = certificate,
            CaCertificatePem = authority.TrustedPem,
            ServerAddresses = { cluster.Servers.Select(s => s.ApiAddress) },
            ClusterId = cluster.Id,
        };
    }

    private RpcException Refuse(bool hasExpired, Caller caller)
    {
        refusals.Report(caller.Peer, hasExpired ? "an expired join token" : "a wrong join token");
        return new RpcException(new Status(StatusCode.Unauthenticated, hasExpired
            ? "the join token has expired; 'orc cluster token create' makes another one"
            : "the join token is not valid for this cluster; 'orc cluster info --tokens' on a server prints the "
                + "right one"));
    }

    /// <summary>
    /// Returns the id of a node that joins again because its certificate has expired, or was revoked when the node was
    /// removed. The node keeps this id, and so its containers and volumes. Returns null for other callers.
    /// </summary>
    private string? FormerId(Caller caller, Role role)
    {
        if (!caller.IsFormerNode || role != Role.Agent)
            return null;
        Drills.Refuse(store.State, "takes no worker of the real cluster; use an empty machine");
        // The state still shows this node as ready. One reason may be that the caller is a copy of a machine that still
        // runs with the same certificate. Or the node was off, and the leader has not noticed it yet. In both cases,
        // the caller must try again later.
        return store.State.Nodes.GetValueOrDefault(caller.Id) is { Status: NodeStatus.NodeReady } node
            ? throw Refusals.Unavailable(
                $"this machine has the identity of node {node.Hostname} ({node.Id}), which is still up; if that is "
                + "another machine, the disk of this one is a copy")
            : caller.Id;
    }

    public static string NewId() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(6));

    private Cluster Cluster() => store.State.Cluster
        ?? throw Refusals.Unavailable("this server is still joining the cluster");
}
