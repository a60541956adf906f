using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Membership;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;

namespace Orchestrator.Control.Access;

/// <summary>The methods for join tokens, context files of administrators, revocations and the CA.</summary>
internal static class AccessMethods
{
    public static void Bind(MethodBinder api, ServerParts parts, ServerList servers)
    {
        var proposals = new AccessProposals(parts.Store, parts.Proposals);
        var authority = new AuthoritySteps(parts.Store, proposals, parts.Identity);
        api.Unary<ListAccessRequest, ListAccessResponse>(
            "ClusterAccess/ListAccess", (_, _, stop) => ListAsync(parts.Store, proposals, stop));
        BindTokens(api, new JoinTokens(parts.Store, proposals));
        api.Unary<SignContextRequest, SignContextResponse>(
            "ClusterAccess/SignContext", new AdminContexts(parts.Store, proposals, parts.Time).SignAsync);
        api.Unary<RevokeRequest, RevokeResponse>(
            "ClusterAccess/Revoke", new Revoking(parts.Store, parts.Proposals, servers).RevokeAsync);
        api.Unary<GetAuthorityStatusRequest, AuthorityStatus>(
            "ClusterAccess/GetAuthorityStatus", (_, _, stop) => authority.StatusAsync(stop));
        api.Unary<AdvanceAuthorityRequest, AuthorityStatus>("ClusterAccess/AdvanceAuthority", authority.AdvanceAsync);
    }

    private static void BindTokens(MethodBinder api, JoinTokens tokens)
    {
        api.Unary<CreateJoinTokenRequest, CreateJoinTokenResponse>("ClusterAccess/CreateJoinToken", tokens.CreateAsync);
        api.Unary<RotateJoinTokenRequest, RotateJoinTokenResponse>("ClusterAccess/RotateJoinToken", tokens.RotateAsync);
        api.Unary<RemoveJoinTokenRequest, RemoveJoinTokenResponse>(
            "ClusterAccess/RemoveJoinToken", (request, caller, stop) => tokens.RemoveAsync(request.Id, caller, stop));
    }

    private static async Task<ListAccessResponse> ListAsync(
        ReplicatedStore store, AccessProposals proposals, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var state = store.State;
        return new ListAccessResponse
        {
            Tokens = { JoinTokens.List(state, proposals.NowMs) },
            Administrators = { state.Access.Administrators.Values },
            Revocations = { state.Access.Revocations.Values },
        };
    }
}
