using Orchestrator.Model.State;

namespace Orchestrator.Model.Doctor;

/// <summary>Lists all credentials and certificates that expire, and that a person must renew.</summary>
public static class Expiries
{
    public const string Subject = "expiry";

    /// <param name="open">Decrypts a secret. Without it, the certificates in secrets are left out.</param>
    public static IEnumerable<Finding> Findings(ClusterState state, long nowMs, Func<Secret, byte[]?>? open = null) =>
        In(state, open ?? (_ => null)).Where(expiry => expiry.IsNear(nowMs))
            .Select(expiry => (expiry with { IsOver = nowMs >= expiry.EndMs }).ToFinding());

    private static IEnumerable<Expiry> In(ClusterState state, Func<Secret, byte[]?> open) =>
    [
        .. new CertificateExpiries(state, open).List(),
        .. state.Accounts.Logins.Values.Where(login => login.Kind == LoginKind.Token)
            .Select(token => Of(token) with { Place = RemedyKind.CheckAccess }),
        .. state.Access.Administrators.Values
            .Where(each => !state.Access.IsRevokedSince(CredentialKind.CredentialAdmin, each.Name, each.CreatedMs))
            .Select(Of),
        .. state.Access.Tokens.Values.Where(token => token.ExpiresMs > 0).Select(Of),
        .. state.Registry.Users.Values.Where(user => user.ExpiresMs > 0).Select(Of),
    ];

    public static Expiry Of(Login token) => new Expiry(
        $"token {token.Name}", token.CreatedMs, token.ExpiresMs,
        $"run `orc token rotate {token.Id}`, and give the new token to its job or node; "
        + $"or run `orc token rm {token.Id}`")
    {
        Stack = token.Grants is [{ Stack: var stack }] && Names.IsGood(stack) ? stack : "",
    };

    public static Expiry Of(Administrator person) => new Expiry(
        $"the context of {person.Name}", person.CreatedMs, person.ExpiresMs,
        (person.RenewsFromMs > 0 ? "use it, which renews it"
            : $"make a new one with `orc cluster context create {person.Name}`")
        + $"; or end it with `orc cluster revoke admin {person.Name}`");

    private static Expiry Of(IssuedToken token) => new Expiry(
        $"join token {token.Id}", token.CreatedMs, token.ExpiresMs,
        $"make a new one with `orc cluster token create`, and run `orc cluster token rm {token.Id}`");

    private static Expiry Of(RegistryUser user) => new Expiry(
        $"the password of registry user {user.Name}", user.CreatedMs, user.ExpiresMs,
        $"run `orc registry user add {user.Name} --rotate`, and give the new password to its clients");
}
