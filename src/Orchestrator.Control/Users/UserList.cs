using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Orchestrator.Transport;

namespace Orchestrator.Control.Users;

/// <summary>Adds, lists and removes users and groups.</summary>
internal sealed class UserList(ReplicatedStore store, Proposals proposals, Func<DataKey> key, TimeProvider time)
{
    private const int TotpBytes = 20;

    public static ListUsersResponse List(ClusterState state, Nothing _) => new()
    {
        Users = { state.Accounts.Users.Values.Select(user => new User(user) { Credentials = null }) },
        Groups = { state.Accounts.Groups.Values },
        Oidc = state.Accounts.Oidc is { } provider ? new(provider) { SealedSecret = null } : null,
    };

    public async Task<InviteUserResponse> InviteAsync(
        InviteUserRequest request, Caller caller, CancellationToken cancellation)
    {
        var cluster = store.State.Cluster!;
        var invitation = AccessToken.Create(AccessToken.Invitation, cluster.CaCertificatePem);
        var user = Create(request, invitation);
        await ChangeAsync(request.Reset ? new() { ResetUser = user } : new() { AddUser = user }, caller, cancellation);
        return new()
        {
            Invitation = invitation.Text, ExpiresMs = user.InvitedUntilMs,
            Servers = { cluster.Servers.Select(server => server.ApiAddress) },
        };
    }

    public Task<Nothing> SetRolesAsync(Grantee user, Caller caller, CancellationToken cancellation) =>
        ChangeAsync(new() { SetUserRoles = user }, caller, cancellation);

    public Task<Nothing> SetGroupAsync(Grantee group, Caller caller, CancellationToken cancellation) =>
        ChangeAsync(new() { SetGroupRoles = group }, caller, cancellation);

    public async Task<RemoveUserResponse> RemoveAsync(UserName user, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var rights = new Rights(store.State.Accounts.Users.GetValueOrDefault(user.Name)?.Grants ?? []);
        await ChangeAsync(new() { RemoveUser = user.Name }, caller, cancellation);
        var left = new RemainingAccess(store.State, user.Name, rights, proposals.NowMs);
        var contexts = store.State.Access.Administrators.Values.Where(made => made.CreatedBy == user.Name).Select(
            made => $"{user.Name} has made a context for {made.Name}; `orc cluster revoke admin {made.Name}` ends it");
        return new() { Warnings = { left.Warnings(), contexts, left.WasOwner ? left.OfJoinTokens(user.Name) : [] } };
    }

    private User Create(InviteUserRequest request, AccessToken invitation) => new()
    {
        Name = request.Name, Grants = { request.Grants },
        InvitedUntilMs = time.GetUtcNow().ToUnixTimeMilliseconds() + AccountRules.InvitationMs,
        Credentials = new()
        {
            InvitationHash = ByteString.CopyFrom(invitation.Hash),
            Totp = key()
                .Seal(SecretKind.Secret, "", "totp", RandomNumberGenerator.GetBytes(TotpBytes), template: false),
        },
    };

    private async Task<Nothing> ChangeAsync(ChangeAccounts change, Caller caller, CancellationToken cancellation)
    {
        await proposals.CommitAsync(caller, cancellation, change);
        return new();
    }
}
