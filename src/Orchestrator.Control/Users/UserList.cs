using System.Security.Cryptography;
using Google.Protobuf;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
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
        var before = request.Reset ? await ReadRightsAsync(user.Name, cancellation) : null;
        CheckNames(request.Grants, [], request.Accept, caller);
        await proposals.CommitAsync(
            caller, cancellation, request.Reset ? new ChangeAccounts { ResetUser = user } : new() { AddUser = user });
        return new()
        {
            Invitation = invitation.Text, ExpiresMs = user.InvitedUntilMs,
            Servers = { cluster.Servers.Select(server => server.ApiAddress) },
            Warnings = { before is null ? [] : FindRemaining(user.Name, before, Rights.None).WarningsOfReset() },
        };
    }

    public async Task<SetUserRolesResponse> SetRolesAsync(Grantee user, Caller caller, CancellationToken cancellation)
    {
        var before = await ReadRightsAsync(user.Name, cancellation);
        CheckNames(user.Grants, before.Grants, user.Accept, caller);
        var resting = await ChangeAsync(new ChangeAccounts { SetUserRoles = RolesOf(user) }, caller, cancellation);
        return new() { Warnings = { resting, FindRemaining(user.Name, before, new Rights(user.Grants)).Warnings() } };
    }

    public async Task<SetUserRolesResponse> SetGroupAsync(Grantee group, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var before = store.State.Accounts.Groups.GetValueOrDefault(group.Name)?.Grants ?? [];
        CheckNames(group.Grants, before, group.Accept, caller);
        var resting = await ChangeAsync(new ChangeAccounts { SetGroupRoles = RolesOf(group) }, caller, cancellation);
        return new SetUserRolesResponse { Warnings = { resting } };
    }

    public async Task<RemoveUserResponse> RemoveAsync(UserName user, Caller caller, CancellationToken cancellation)
    {
        var before = await ReadRightsAsync(user.Name, cancellation);
        var resting = await ChangeAsync(new() { RemoveUser = user.Name }, caller, cancellation);
        return new() { Warnings = { resting, FindRemaining(user.Name, before, Rights.None).Warnings() } };
    }

    private static Grantee RolesOf(Grantee request) => new Grantee { Name = request.Name, Grants = { request.Grants } };

    private async Task<Rights> ReadRightsAsync(string user, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        return new Rights(store.State.Accounts.Users.GetValueOrDefault(user)?.Grants ?? []);
    }

    private void CheckNames(
        IEnumerable<Grant> roles, IEnumerable<Grant> earlier, IReadOnlyCollection<string> accepted, Caller caller)
    {
        var added = roles.ExceptBy(earlier.Select(grant => grant.Stack), grant => grant.Stack);
        ChangeGate.Require(InheritedNames.Find(store.State, added, caller.Rights), new Consent(accepted));
    }

    private RemainingAccess FindRemaining(string user, Rights before, Rights kept) =>
        new RemainingAccess(store.State, user, before, proposals.NowMs) { Kept = kept };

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

    private Task<IReadOnlyList<string>> ChangeAsync(ChangeAccounts change, Caller caller, CancellationToken stop) =>
        new Withdrawals(store, proposals).CommitAsync(caller, stop, change);
}
