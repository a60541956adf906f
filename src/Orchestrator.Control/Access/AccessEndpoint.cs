using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Membership;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Control.Access;

/// <summary>The gRPC service for join tokens, context files of administrators, revocations and the CA.</summary>
internal sealed class AccessEndpoint : ClusterAccess.ClusterAccessBase
{
    private readonly ReplicatedStore _store;
    private readonly AccessProposals _proposals;
    private readonly JoinTokens _tokens;
    private readonly AdminContexts _contexts;
    private readonly Revoking _revoking;
    private readonly AuthoritySteps _authority;

    public AccessEndpoint(
        ReplicatedStore store, Proposals proposals, ServerList servers, Identity identity, TimeProvider time)
    {
        (_store, _proposals) = (store, new AccessProposals(store, proposals));
        (_tokens, _contexts) = (new JoinTokens(store, _proposals), new AdminContexts(store, _proposals, time));
        _revoking = new Revoking(store, _proposals, servers);
        _authority = new AuthoritySteps(store, _proposals, identity);
    }

    public override async Task<ListAccessResponse> ListAccess(ListAccessRequest request, ServerCallContext context)
    {
        await _store.ReadBarrierAsync(context.CancellationToken);
        var state = _store.State;
        return new()
        {
            Tokens = { JoinTokens.List(state, _proposals.NowMs) },
            Administrators = { state.Access.Administrators.Values },
            Revocations = { state.Access.Revocations.Values },
        };
    }

    public override Task<CreateJoinTokenResponse> CreateJoinToken(
        CreateJoinTokenRequest request, ServerCallContext context) =>
        _tokens.CreateAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<RotateJoinTokenResponse> RotateJoinToken(
        RotateJoinTokenRequest request, ServerCallContext context) =>
        _tokens.RotateAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<RemoveJoinTokenResponse> RemoveJoinToken(
        RemoveJoinTokenRequest request, ServerCallContext context) =>
        _tokens.RemoveAsync(request.Id, Caller.Of(context), context.CancellationToken);

    public override Task<SignContextResponse> SignContext(SignContextRequest request, ServerCallContext context) =>
        _contexts.SignAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<RevokeResponse> Revoke(RevokeRequest request, ServerCallContext context) =>
        _revoking.RevokeAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<AuthorityStatus> GetAuthorityStatus(
        GetAuthorityStatusRequest request, ServerCallContext context) =>
        _authority.StatusAsync(context.CancellationToken);

    public override Task<AuthorityStatus> AdvanceAuthority(
        AdvanceAuthorityRequest request, ServerCallContext context) =>
        _authority.AdvanceAsync(request, Caller.Of(context), context.CancellationToken);
}
