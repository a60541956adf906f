using System.IdentityModel.Tokens.Jwt;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Protocols;
using Microsoft.IdentityModel.Protocols.OpenIdConnect;
using Microsoft.IdentityModel.Tokens;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Outside;

namespace Orchestrator.Control.Users;

/// <summary>Talks to an OpenID Connect provider, by the code flow with PKCE. The user's client keeps the verifier, from
/// which the nonce follows. So servers store nothing for a login that has only begun.</summary>
internal sealed class OidcClient(OidcProvider provider) : IDisposable
{
    private const int AnswerBytesMost = 1 << 20;

    private static readonly OpenIdConnectProtocolValidator s_protocol = new()
    {
        RequireTimeStampInNonce = false, RequireStateValidation = false,
    };

    private readonly HttpClient _http = CreateClient(provider.RootPem);

    public static bool IsFailure(Exception e) => e is IOException or HttpRequestException or ArgumentException
        or JsonException or OpenIdConnectProtocolException or SecurityTokenException or InvalidOperationException
        or TaskCanceledException { InnerException: TimeoutException };

    /// <summary>Reads the provider's addresses and keys. Logins are rare, so no cache can have outdated keys.</summary>
    public async Task<OpenIdConnectConfiguration> DiscoverAsync(CancellationToken cancellation)
    {
        var found = await OpenIdConnectConfigurationRetriever.GetAsync(
            $"{provider.Issuer.TrimEnd('/')}/.well-known/openid-configuration",
            new HttpDocumentRetriever(_http) { RequireHttps = !new Uri(provider.Issuer).IsLoopback }, cancellation);
        if (found.Issuer?.TrimEnd('/') != provider.Issuer.TrimEnd('/'))
            throw new OpenIdConnectProtocolException($"the provider calls itself '{found.Issuer}'");
        return IsSafe(found.AuthorizationEndpoint) && IsSafe(found.TokenEndpoint) ? found
            : throw new OpenIdConnectProtocolException("the provider has no endpoints with https");
    }

    public static bool IsSafe(string? url) => Uri.TryCreate(url, UriKind.Absolute, out var parsed)
        && parsed is { UserInfo: "" } and ({ Scheme: "https" } or { Scheme: "http", IsLoopback: true });

    public async Task<BeginOidcResponse> BeginAsync(string redirectUri, CancellationToken cancellation)
    {
        var (verifier, state) = (RandomNumberGenerator.GetHexString(64), RandomNumberGenerator.GetHexString(32));
        var request = new OpenIdConnectMessage
        {
            IssuerAddress = (await DiscoverAsync(cancellation)).AuthorizationEndpoint, ClientId = provider.ClientId,
            RedirectUri = redirectUri, ResponseType = OpenIdConnectResponseType.Code, EnableTelemetryParameters = false,
            Scope = string.Join(' ', provider.Scopes.Prepend("openid").Distinct()), State = state,
            Nonce = NonceOf(verifier),
            Parameters = { ["code_challenge"] = Hash(verifier), ["code_challenge_method"] = "S256" },
        };
        return new() { Url = request.CreateAuthenticationRequestUrl(), State = state, Verifier = verifier };
    }

    /// <summary>Redeems a code, and returns the verified claims of the user.</summary>
    public async Task<OidcClaims> FinishAsync(
        FinishOidcRequest request, string secret, CancellationToken cancellation)
    {
        var configuration = await DiscoverAsync(cancellation);
        var answer = await RedeemAsync(configuration, request, secret, cancellation);
        var login = new OpenIdConnectProtocolValidationContext
        {
            ClientId = provider.ClientId, Nonce = NonceOf(request.Verifier), ProtocolMessage = answer,
            ValidatedIdToken = await VerifyAsync(answer.IdToken, configuration),
        };
        s_protocol.ValidateTokenResponse(login);
        var claims = new OidcClaims(login.ValidatedIdToken.Claims);
        if (claims.Has(provider.GroupsClaim) || claims.IsTooLong(provider.GroupsClaim)
            || !IsSafe(configuration.UserInfoEndpoint))
            return claims;
        var user = await ReadUserAsync(configuration.UserInfoEndpoint, login, cancellation);
        return new OidcClaims(login.ValidatedIdToken.Claims.Concat(user.Claims));
    }

    public void Dispose() => _http.Dispose();

    private async Task<OpenIdConnectMessage> RedeemAsync(
        OpenIdConnectConfiguration configuration, FinishOidcRequest request, string secret,
        CancellationToken cancellation)
    {
        var form = new OpenIdConnectMessage
        {
            GrantType = OpenIdConnectGrantTypes.AuthorizationCode, Code = request.Code,
            RedirectUri = request.RedirectUri, Parameters = { ["code_verifier"] = request.Verifier },
        };
        using var post = new HttpRequestMessage(HttpMethod.Post, configuration.TokenEndpoint);
        // Okta refuses a client that names itself in both places.
        if (secret.Length > 0 && TakesBasic(configuration.TokenEndpointAuthMethodsSupported))
            post.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(
                Encoding.UTF8.GetBytes($"{Uri.EscapeDataString(provider.ClientId)}:{Uri.EscapeDataString(secret)}")));
        else
            (form.ClientId, form.ClientSecret) = (provider.ClientId, secret.Length > 0 ? secret : null);
        post.Content = new FormUrlEncodedContent(form.Parameters);
        var answer = new OpenIdConnectMessage(await SendAsync(post, cancellation));
        return answer.Error is null ? answer
            : throw new OpenIdConnectProtocolException($"{answer.Error}: {answer.ErrorDescription}");
    }

    private static bool TakesBasic(ICollection<string> methods) =>
        methods.Contains("client_secret_basic") || !methods.Contains("client_secret_post");

    private async Task<JwtSecurityToken> VerifyAsync(string token, OpenIdConnectConfiguration configuration)
    {
        var result = await new JsonWebTokenHandler().ValidateTokenAsync(token, new TokenValidationParameters
        {
            ValidIssuer = configuration.Issuer, ValidAudience = provider.ClientId,
            IssuerSigningKeys = configuration.SigningKeys,
        });
        return result.IsValid ? JwtSecurityTokenConverter.Convert((JsonWebToken)result.SecurityToken)
            : throw result.Exception;
    }

    private async Task<JwtPayload> ReadUserAsync(
        string url, OpenIdConnectProtocolValidationContext login, CancellationToken cancellation)
    {
        using var get = new HttpRequestMessage(HttpMethod.Get, url);
        get.Headers.Authorization = new("Bearer", login.ProtocolMessage.AccessToken);
        login.UserInfoEndpointResponse = await SendAsync(get, cancellation);
        s_protocol.ValidateUserInfoResponse(login);
        return JwtPayload.Deserialize(login.UserInfoEndpointResponse);
    }

    private async Task<string> SendAsync(HttpRequestMessage request, CancellationToken cancellation)
    {
        using var response = await _http.SendAsync(request, cancellation);
        return await response.Content.ReadAsStringAsync(cancellation);
    }

    private static string NonceOf(string verifier) => Hash($"nonce {verifier}");

    private static string Hash(string text) => Base64UrlEncoder.Encode(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private static HttpClient CreateClient(string rootPem)
    {
        var limit = TimeSpan.FromSeconds(8);
        var client = OutsideClient.Create(
            new OutsideOptions { Trust = PrivateRoots.PolicyOf(rootPem), RateLimitPatience = limit / 2 });
        (client.Timeout, client.MaxResponseContentBufferSize) = (limit, AnswerBytesMost);
        return client;
    }
}
