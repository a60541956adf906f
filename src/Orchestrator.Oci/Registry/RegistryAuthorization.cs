using System.Collections.Concurrent;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Orchestrator.Oci.Registry;

/// <summary>Answers a registry's request for authorization. It uses Basic with the configured credentials, or Bearer
/// with a token from the realm that the registry names.</summary>
internal sealed partial class RegistryAuthorization(HttpClient http)
{
    // The token specification sets this lifetime for tokens without expires_in.
    private static readonly TimeSpan s_defaultLifetime = TimeSpan.FromSeconds(60);

    // A password is looked up again after this time, so that a changed or removed login takes effect.
    private static readonly TimeSpan s_loginLifetime = TimeSpan.FromSeconds(60);

    private readonly ConcurrentDictionary<string, (AuthenticationHeaderValue Value, long ExpiresAt)> _known = [];

    public AuthenticationHeaderValue? Known(RegistryPurpose purpose) =>
        _known.TryGetValue(KeyOf(purpose), out var known) && known.ExpiresAt > Environment.TickCount64
            ? known.Value : null;

    public void Forget(RegistryPurpose purpose) => _known.TryRemove(KeyOf(purpose), out _);

    /// <summary>Returns the header Authorization for a second attempt. Null: there is none for this registry, or the
    /// registry has already refused it.</summary>
    public async Task<AuthenticationHeaderValue?> AnswerAsync(
        RegistryPurpose purpose, HttpResponseMessage challenged, RegistryCredentials? credentials,
        AuthenticationHeaderValue? refused, CancellationToken cancellation)
    {
        Forget(purpose);
        foreach (var challenge in challenged.Headers.WwwAuthenticate)
        {
            var (answer, lifetime) = challenge.Scheme.ToLowerInvariant() switch
            {
                "bearer" when credentials?.RegistryToken is { } token => (new("Bearer", token), s_loginLifetime),
                "bearer" => await TokenAsync(purpose, challenge.Parameter ?? "", challenged, credentials, cancellation),
                "basic" when credentials is { Username.Length: > 0 } => (Basic(credentials), s_loginLifetime),
                _ => (null, TimeSpan.Zero),
            };
            if (answer is null || answer.Equals(refused))
                continue;
            _known[KeyOf(purpose)] = (answer, Environment.TickCount64 + (long)(lifetime.TotalMilliseconds * 0.9));
            return answer;
        }
        return null;
    }

    private static string KeyOf(RegistryPurpose purpose) =>
        $"{purpose.Image.Registry} {purpose.Target?.Registry} {purpose.Scope}";

    private async Task<(AuthenticationHeaderValue?, TimeSpan)> TokenAsync(
        RegistryPurpose purpose, string parameters, HttpResponseMessage challenged, RegistryCredentials? credentials,
        CancellationToken cancellation)
    {
        var registry = challenged.RequestMessage!.RequestUri!;
        var mayUseBasic = challenged.Headers.WwwAuthenticate.Any(
            challenge => challenge.Scheme.Equals("basic", StringComparison.OrdinalIgnoreCase));
        var named = ParameterPattern().Matches(parameters).ToDictionary(m => m.Groups[1].Value, m => m.Groups[2].Value, StringComparer.OrdinalIgnoreCase);
        if (!named.TryGetValue("realm", out var realmText) || !Uri.TryCreate(realmText, UriKind.Absolute, out var realm) || realm.Scheme is not ("http" or "https"))
            throw purpose.Fail(RegistryFailure.BadAnswer, "the registry asks for a token, "
                + $"but names no valid address of a token service (realm): {parameters}");
        // An HTTPS registry must not make the client send credentials over plain HTTP.
        var shown = realm.Scheme == "https" || registry.Scheme == "http" ? credentials : null;
        using var request = shown?.IdentityToken is { } identity
            ? Exchange(realm, purpose.Scope, named.GetValueOrDefault("service"), identity)
            : Ask(realm, purpose.Scope, named.GetValueOrDefault("service"), shown);
        using var response = await http.SendAsync(request, cancellation);
        if ((int)response.StatusCode == 401 && shown is not null && !mayUseBasic)
            throw await RegistryRefusal.OfLoginAsync(purpose, shown, response, cancellation);
        if ((int)response.StatusCode is 401 or 403)
            return (null, TimeSpan.Zero);
        if (!response.IsSuccessStatusCode)
            throw purpose.Fail(RegistryFailure.BadAnswer, $"the token service {realm} answered {(int)response.StatusCode}", response.StatusCode);
        return ReadToken(purpose, realm, await response.Content.ReadAsStringAsync(cancellation));
    }

    private static HttpRequestMessage Ask(Uri realm, string scope, string? service, RegistryCredentials? credentials)
    {
        var query = Join(realm.Query, string.Join('&', Query(scope, service)));
        var request = new HttpRequestMessage(HttpMethod.Get, new UriBuilder(realm) { Query = query }.Uri);
        request.Headers.Authorization = credentials is null ? null : Basic(credentials);
        return request;
    }

    private static HttpRequestMessage Exchange(Uri realm, string scope, string? service, string identityToken) =>
        new(HttpMethod.Post, realm)
        {
            Content = new FormUrlEncodedContent(new Dictionary<string, string>
            {
                ["grant_type"] = "refresh_token",
                ["refresh_token"] = identityToken,
                ["client_id"] = "orc",
                ["service"] = service ?? "",
                ["scope"] = scope,
            }),
        };

    private static IEnumerable<string> Query(string scope, string? service)
    {
        if (scope.Length > 0)
            yield return $"scope={Uri.EscapeDataString(scope)}";
        if (service is not null)
            yield return $"service={Uri.EscapeDataString(service)}";
    }

    private static (AuthenticationHeaderValue, TimeSpan) ReadToken(RegistryPurpose purpose, Uri realm, string body)
    {
        try
        {
            using var document = JsonDocument.Parse(body);
            var root = document.RootElement;
            if (!root.TryGetProperty("token", out var token) && !root.TryGetProperty("access_token", out token))
                throw purpose.Fail(RegistryFailure.BadAnswer, $"the token service {realm} answered without a token");
            var lifetime = root.TryGetProperty("expires_in", out var seconds) && seconds.TryGetInt32(out var n) ? TimeSpan.FromSeconds(n) : s_defaultLifetime;
            return (new AuthenticationHeaderValue("Bearer", token.GetString()), lifetime);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw purpose.Fail(RegistryFailure.BadAnswer, $"the token service {realm} answered with something other than a token", null, e);
        }
    }

    private static AuthenticationHeaderValue Basic(RegistryCredentials credentials) =>
        new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{credentials.Username}:{credentials.Password}")));

    private static string Join(string query, string more) => query.Length > 1 ? $"{query[1..]}&{more}" : more;

    [GeneratedRegex("([A-Za-z_]+)=\"([^\"]*)\"")]
    private static partial Regex ParameterPattern();
}
