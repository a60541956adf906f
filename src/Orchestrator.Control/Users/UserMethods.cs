using Orchestrator.Control.Audit;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;

namespace Orchestrator.Control.Users;

/// <summary>The methods for logins, users, tokens and the audit trail.</summary>
internal static class UserMethods
{
    public static void Bind(MethodBinder api, ServerParts parts, AuditWriter audit)
    {
        var (logins, limits) = (new Logins(parts.Store, parts.Proposals, parts.Time), new LoginLimits(parts.Time));
        BindLogins(api, logins, new(parts.Store, logins, limits, parts.Time));
        BindPasswords(api, new PasswordLogins(parts.Store, logins, limits, parts.Key, parts.Time));
        BindOidc(api, parts.Store, new(parts.Store, parts.Proposals, logins, limits, parts.Key));
        BindUsers(api, new(parts.Store, parts.Proposals, parts.Key, parts.Time));
        var adoptions = new Adoptions(parts.Store, parts.Proposals);
        api.Unary<Nothing, RestingList>("Accounts/ListResting", adoptions.ListAsync);
        api.Unary<AdoptAccessRequest, RestingList>("Accounts/AdoptAccess", adoptions.AdoptAsync);
        api.Unary<ListAuditRequest, AuditRecords>(
            "Accounts/ListAudit", new AuditReader(parts.Store, audit).ListAsync);
    }

    private static void BindLogins(MethodBinder api, Logins logins, LoginLinks links)
    {
        api.Unary<Nothing, LoginLink>("Auth/CreateLink", links.CreateAsync);
        api.Unary<LoginLink, IssuedLogin>("Auth/RedeemLink", links.RedeemAsync);
        api.Unary<Nothing, Login>("Auth/WhoAmI", logins.DescribeCallerAsync);
        api.Unary<Nothing, Nothing>("Auth/LogOut", logins.LogOutAsync);
        api.Unary<Nothing, ListLoginsResponse>("Accounts/ListLogins", logins.ListAsync);
        api.Unary<CreateTokenRequest, IssuedLogin>("Accounts/CreateToken", logins.CreateAsync);
        api.Unary<LoginName, IssuedLogin>("Accounts/RotateToken", logins.RotateAsync);
        api.Unary<LoginName, RevokeLoginResponse>("Accounts/RevokeLogin", logins.RevokeAsync);
    }

    private static void BindPasswords(MethodBinder api, PasswordLogins passwords)
    {
        api.Unary<LogInRequest, IssuedLogin>("Auth/LogIn", passwords.LogInAsync);
        api.Unary<InvitationRequest, InvitedUser>("Auth/ReadInvitation", passwords.ReadInvitationAsync);
        api.Unary<InvitationRequest, IssuedLogin>("Auth/AcceptInvitation", passwords.AcceptAsync);
    }

    private static void BindOidc(MethodBinder api, ReplicatedStore store, OidcLogins oidc)
    {
        api.Unary<Nothing, LoginOptions>("Auth/GetLoginOptions", (_, _, _) =>
            Task.FromResult(new LoginOptions { OidcIssuer = store.State.Accounts.Oidc?.Issuer ?? "" }));
        api.Unary<BeginOidcRequest, BeginOidcResponse>("Auth/BeginOidc", oidc.BeginAsync);
        api.Unary<FinishOidcRequest, IssuedLogin>("Auth/FinishOidc", oidc.FinishAsync);
        api.Unary<SetOidcRequest, SetOidcResponse>("Accounts/SetOidc", oidc.SetAsync);
    }

    private static void BindUsers(MethodBinder api, UserList users)
    {
        api.Read<Nothing, ListUsersResponse>("Accounts/ListUsers", UserList.List);
        api.Unary<InviteUserRequest, InviteUserResponse>("Accounts/InviteUser", users.InviteAsync);
        api.Unary<Grantee, SetUserRolesResponse>("Accounts/SetUserRoles", users.SetRolesAsync);
        api.Unary<Grantee, SetUserRolesResponse>("Accounts/SetGroupRoles", users.SetGroupAsync);
        api.Unary<UserName, RemoveUserResponse>("Accounts/RemoveUser", users.RemoveAsync);
    }
}
