namespace Orchestrator.Model.State;

/// <summary>The person or program that has made a token, a context or a Git source, with the rights of this moment.
/// </summary>
/// <param name="login">A copy of the maker's login. For OpenID Connect, its origin is the provider.</param>
public sealed class Maker(Login login, AccountRecords accounts, AccessRecords access, long nowMs)
{
    /// <summary>A later user with the same name is somebody else.</summary>
    public bool Exists => !login.IsRevoked && login.Kind switch
    {
        LoginKind.Password => accounts.Users.GetValueOrDefault(login.Name)?.CreatedMs == login.CreatedMs,
        LoginKind.Token =>
            accounts.Logins.GetValueOrDefault(login.Id) is { IsOrphan: false } token && token.ExpiresMs > nowMs,
        LoginKind.Oidc => accounts.Oidc?.Issuer == login.Origin,
        LoginKind.Context => !IsContextRevoked && accounts.FindContext(login)?.IsOrphan != true,
        _ => false,
    };

    /// <summary>The end of a name takes a role from a token, so the copy of a token does not tell its rights.</summary>
    public Rights Rights =>
        !Exists ? Rights.None : accounts.RightsOf(login.Kind == LoginKind.Token ? accounts.Logins[login.Id] : login);

    /// <summary>True for a personal context that has ended without a revocation. Its sources go on.</summary>
    public bool HasExpired =>
        login.Kind == LoginKind.Context && access.Administrators.GetValueOrDefault(login.Name)?.ExpiresMs <= nowMs;

    /// <summary>Earlier releases have recorded only the name of some contexts, and no serial number.</summary>
    internal bool IsContextRevoked => login.Origin.Length > 0 ? access.FindOfContext(login) is not null
        : access.IsRevokedSince(CredentialKind.CredentialAdmin, login.Name, login.CreatedMs);
}
