using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Access;

/// <summary>
/// Makes, replaces and removes join tokens. The cluster has two permanent tokens, for agents and for servers, which
/// `orc cluster info --tokens` shows. The cluster's state contains these two, but only the hashes of all other tokens.
/// </summary>
internal sealed class JoinTokens(ReplicatedStore store, AccessProposals proposals)
{
    private const int IdBytes = 4;

    public static IEnumerable<IssuedToken> List(ClusterState state, long nowMs) =>
    [
        .. state.Cluster is { } cluster ? Permanent(cluster) : [],
        .. state.Access.Tokens.Values.Where(t => t.ExpiresMs == 0 || t.ExpiresMs > nowMs).Select(WithoutHash),
    ];

    public async Task<CreateJoinTokenResponse> CreateAsync(
        CreateJoinTokenRequest request, Caller caller, CancellationToken cancellation)
    {
        if (request.LivesMs < 0)
            throw Refusals.Invalid("the join token would expire in the past");
        var token = NewToken(request.Joins);
        var record = new IssuedToken
        {
            Id = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(IdBytes)),
            Joins = request.Joins,
            Hash = TokenCheck.Hash(token),
            ExpiresMs = request.LivesMs == 0 ? 0 : proposals.NowMs + request.LivesMs,
            Note = request.Note,
        };
        var state = await proposals.ProposeAsync(
            new() { AddToken = record }, caller, cancellation, proposals.Record(LoginKind.Join, record.Id, caller));
        RevocationCheck.CheckAgain(caller, state.Access);
        return new()
        {
            Record = WithoutHash(state.Access.Tokens.GetValueOrDefault(record.Id) ?? record),
            Token = token.ToString(),
            Servers = { state.Cluster!.Servers.Select(s => s.ApiAddress) },
        };
    }

    public async Task<RotateJoinTokenResponse> RotateAsync(
        RotateJoinTokenRequest request, Caller caller, CancellationToken cancellation)
    {
        var token = NewToken(request.Joins);
        var change = new PermanentToken
        {
            Joins = request.Joins, Token = token.ToString(), Hash = TokenCheck.Hash(token),
        };
        var state = await proposals.ProposeAsync(new() { SetPermanentToken = change }, caller, cancellation);
        RevocationCheck.CheckAgain(caller, state.Access);
        return new()
        {
            Token = token.ToString(), Servers = { state.Cluster!.Servers.Select(s => s.ApiAddress) },
        };
    }

    public async Task<RemoveJoinTokenResponse> RemoveAsync(string id, Caller caller, CancellationToken cancellation)
    {
        ChangeAccess change = RoleNames.Parse(id) is Role.Agent or Role.Server
            ? new() { SetPermanentToken = new() { Joins = KindOf(id), Token = "", Hash = ByteString.Empty } }
            : new() { RemoveToken = id };
        await proposals.ProposeAsync(change, caller, cancellation);
        return new();
    }

    private JoinToken NewToken(CredentialKind joins)
    {
        var role = joins switch
        {
            CredentialKind.CredentialAgent => Role.Agent,
            CredentialKind.CredentialServer => Role.Server,
            _ => throw Refusals.Invalid("a join token must be for agents or for servers"),
        };
        using var authority = CertificateAuthority.Of(store.State.Cluster!, Role.Server).Certificate;
        return JoinToken.Create(role, authority);
    }

    private static IEnumerable<IssuedToken> Permanent(Cluster cluster)
    {
        if (cluster.AgentToken.Length > 0)
            yield return PermanentRecord(Role.Agent, cluster.AgentTokenMs, cluster);
        if (cluster.ServerToken.Length > 0)
            yield return PermanentRecord(Role.Server, cluster.ServerTokenMs, cluster);
    }

    private static IssuedToken PermanentRecord(Role role, long replacedMs, Cluster cluster) => new()
    {
        Id = role.Name(),
        Joins = RevocationCheck.KindOf(role),
        CreatedMs = replacedMs > 0 ? replacedMs : cluster.CreatedMs,
        Note = "permanent",
    };

    private static CredentialKind KindOf(string id) => RevocationCheck.KindOf(RoleNames.Parse(id)!.Value);

    private static IssuedToken WithoutHash(IssuedToken token)
    {
        var shown = token.Clone();
        shown.Hash = ByteString.Empty;
        return shown;
    }
}
