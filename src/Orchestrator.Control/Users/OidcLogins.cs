using System.Security.Cryptography;
using System.Text;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Users;

namespace Orchestrator.Control.Users;

/// <summary>Logins through the OpenID Connect provider. The session is the cluster's own, so it does not end with the
/// provider's short tokens.</summary>
internal sealed class OidcLogins(
    ReplicatedStore store, Proposals proposals, Logins logins, LoginLimits limits, Func<DataKey> key)
{
    private const int SettingsBytesMost = 64 << 10;

    private OidcProvider Provider => store.State.Accounts.Oidc
        ?? throw Refusals.Precondition("the cluster has no OpenID Connect provider; `orc auth oidc set` adds one");

    public async Task<SetOidcResponse> SetAsync(SetOidcRequest request, Caller caller, CancellationToken cancellation)
    {
        var provider = new OidcProvider(request.Provider ?? new()) { SealedSecret = null };
        provider.GroupsClaim = provider.GroupsClaim.Length > 0 ? provider.GroupsClaim : "groups";
        if (provider.Issuer.Length > 0)
            await CheckAsync(request, cancellation);
        if (Encoding.UTF8.GetBytes(request.ClientSecret) is { Length: > 0 } secret)
            provider.SealedSecret = key().Seal(SecretKind.Secret, "", "oidc", secret, template: false);
        var change = new ChangeAccounts { SetOidc = provider };
        var warnings = await new Withdrawals(store, proposals).CommitAsync(caller, cancellation, change);
        return new SetOidcResponse { Warnings = { warnings } };
    }

    public Task<BeginOidcResponse> BeginAsync(BeginOidcRequest request, Caller caller, CancellationToken cancellation)
    {
        var provider = Provider;
        limits.Count(caller);
        return AskAsync(provider, client =>
            client.BeginAsync(request.RedirectUri, cancellation), Refusals.Precondition);
    }

    public async Task<IssuedLogin> FinishAsync(FinishOidcRequest request, Caller caller, CancellationToken cancellation)
    {
        var provider = Provider;
        limits.Count(caller);
        var secret = Encoding.UTF8.GetString(provider.SealedSecret is { } kept ? key().Open(kept) ?? [] : []);
        var claims = await AskAsync(provider, c =>
            c.FinishAsync(request, secret, cancellation), Refusals.Unauthenticated);
        var known = store.State.Accounts.Groups;
        var groups = claims.GroupsIn(provider.GroupsClaim).Distinct().Where(known.ContainsKey).ToList();
        // A session without this group would also put the tokens to rest that the person has made with its roles.
        if (groups.Find(group => known[group].IsUnconfirmed) is { } resting)
            throw Refusals.Denied(RestingRecords.ExplainGroup(resting));
        var session = new Login { Kind = LoginKind.Oidc, Name = claims.Name, Groups = { groups } };
        if (session.Groups.Count == 0)
            throw Refusals.Denied($"{session.Name} is in no group with a role; {claims.Explain(provider.GroupsClaim)}");
        // The beginning of the login was counted, too.
        limits.NoteSuccess(caller);
        limits.NoteSuccess(caller);
        return await logins.BeginSessionAsync(session, caller, cancellation);
    }

    private static async Task CheckAsync(SetOidcRequest request, CancellationToken cancellation)
    {
        if (!OidcClient.IsSafe(request.Provider.Issuer))
            throw Refusals.Invalid($"issuer is '{request.Provider.Issuer}'; it must be a URL with https");
        if (request.Provider.ClientId.Length == 0 || request.CalculateSize() > SettingsBytesMost)
            throw Refusals.Invalid($"the provider needs a client id, and at most {Amount.Bytes(SettingsBytesMost)}");
        await AskAsync(request.Provider, client => client.DiscoverAsync(cancellation), Refusals.Precondition);
    }

    private static async Task<T> AskAsync<T>(
        OidcProvider provider, Func<OidcClient, Task<T>> ask, Func<string, RpcException> refuse)
    {
        try
        {
            using var client = new OidcClient(provider);
            return await ask(client);
        }
        catch (Exception e) when (OidcClient.IsFailure(e) || e is FormatException or CryptographicException)
        {
            var reason = e.Data[Microsoft.IdentityModel.Protocols.HttpDocumentRetriever.StatusCode] is { } status
                ? $"its configuration cannot be read ({status})" : e.GetBaseException().Message;
            throw refuse($"provider {provider.Issuer}: {ShortText.Line(reason, 300)}");
        }
    }
}
