using System.Globalization;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Orchestrator.Control.Routes;

/// <summary>
/// The authority refused the request or sent an invalid response. The message has the authority's own words.
/// </summary>
internal sealed class AcmeException(string message, string type = "") : Exception(message)
{
    public string Type => type;

    /// <summary>The time for which the authority wants no further attempt; zero if it names none.</summary>
    public TimeSpan RetryAfter { get; init; }
}

/// <summary>
/// Orders certificates from an ACME authority (RFC 8555). The authority checks each host over HTTP. Some authorities
/// need <paramref name="binding"/>, which links a new account to one of their customers.
/// </summary>
internal sealed class AcmeClient(HttpClient http, string directory, AcmeAccount account, string email,
    TimeProvider time, AcmeBinding? binding = null)
{
    private const string Errors = "urn:ietf:params:acme:error:";

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1), s_longestPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_renewalPause = TimeSpan.FromHours(6);
    private const int LooksMost = 60, NoncesMost = 12;

    private JsonNode? _directory;
    private string? _address, _nonce;

    /// <summary>
    /// Orders a certificate for one host, and proves to the authority that the host belongs to this cluster.
    /// </summary>
    /// <param name="host">The host name for the certificate.</param>
    /// <param name="publish">Called with a token and its response. From then on,
    /// http://HOST/.well-known/acme-challenge/TOKEN must return this response.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <param name="replaces">The id of the certificate that this one replaces (<see cref="RenewalInfo.IdOf"/>), or
    /// null if there is none.</param>
    /// <returns>The certificate, its issuers and the key in PEM.</returns>
    /// <exception cref="AcmeException">The authority refused the order.</exception>
    /// <exception cref="HttpRequestException">The authority cannot be reached.</exception>
    public async Task<string> OrderAsync(string host, Action<string, string> publish, CancellationToken cancellation,
        string? replaces = null)
    {
        var authority = await DirectoryAsync(cancellation);
        await OpenAccountAsync(cancellation);
        var known = Text(authority, "renewalInfo").Length > 0 ? replaces : null;
        var (order, address) = await BeginAsync(authority, host, known, cancellation);
        foreach (var authorization in Items(order, "authorizations"))
            await ProveAsync(authorization.ToString(), publish, cancellation);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        await PostAsync(Url(order, "finalize"), new JsonObject { ["csr"] = AcmeAccount.Encode(Request(host, key)) }, cancellation);
        order = await AwaitAsync(address!, "valid", cancellation);
        using var answer = await SendAsync(Url(order, "certificate"), null, cancellation);
        return $"{(await answer.Content.ReadAsStringAsync(cancellation)).TrimEnd()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }

    /// <summary>Finds or creates the account, and returns its URL.</summary>
    public async Task<string> OpenAccountAsync(CancellationToken cancellation) =>
        _address ??= await RegisterAsync(Url(await DirectoryAsync(cancellation), "newAccount"), cancellation)
            ?? throw new AcmeException("the authority names no account");

    /// <summary>
    /// Returns the time at which the authority wants a certificate to be renewed, or null if it gives none. The id of
    /// the certificate comes from <see cref="RenewalInfo.IdOf"/>.
    /// </summary>
    /// <exception cref="AcmeException">The response is invalid.</exception>
    /// <exception cref="HttpRequestException">The authority cannot be reached.</exception>
    public async Task<RenewalInfo?> AskRenewalAsync(string certificate, CancellationToken cancellation)
    {
        if (Text(await DirectoryAsync(cancellation), "renewalInfo") is not { Length: > 0 } url)
            return null;
        using var response = await http.GetAsync(new Uri($"{url.TrimEnd('/')}/{certificate}"), cancellation);
        var window = (await ReadAsync(response, cancellation))["suggestedWindow"] as JsonObject ?? [];
        if (!Time(window, "start", out var start) || !Time(window, "end", out var end) || end <= start)
            throw new AcmeException("the authority suggests an invalid time for a renewal");
        var again = response.Headers.RetryAfter?.Delta ?? s_renewalPause;
        return new(start, end, TimeSpan.FromMinutes(Math.Clamp(again.TotalMinutes, 1, 24 * 60)));
    }

    private async Task<JsonNode> DirectoryAsync(CancellationToken cancellation)
    {
        if (_directory is null)
        {
            using var response = await http.GetAsync(new Uri(directory), cancellation);
            _directory = await ReadAsync(response, cancellation);
        }
        return _directory;
    }

    private async Task<string?> RegisterAsync(string url, CancellationToken cancellation)
    {
        if (binding is null)
            return (await PostAsync(url, Account(), cancellation)).Location;
        try
        {
            // First look for an existing account, because this needs no customer key. The key may have expired since
            // the account was created, or it may be valid for only one new account.
            return (await PostAsync(url, new JsonObject { ["onlyReturnExisting"] = true }, cancellation)).Location;
        }
        catch (AcmeException e) when (e.Type == Errors + "accountDoesNotExist")
        {
            var wanted = Account();
            wanted["externalAccountBinding"] = binding.Sign(account.Key, url);
            return (await PostAsync(url, wanted, cancellation)).Location;
        }
    }

    private async Task<(JsonNode Order, string? Address)> BeginAsync(JsonNode authority, string host, string? replaces,
        CancellationToken cancellation)
    {
        var name = new JsonObject { ["type"] = "dns", ["value"] = host };
        var wanted = new JsonObject { ["identifiers"] = new JsonArray(name) };
        if (replaces is not null)
            wanted["replaces"] = replaces;
        try
        {
            return await PostAsync(Url(authority, "newOrder"), wanted, cancellation);
        }
        catch (AcmeException e) when (replaces is not null && e.Type != Errors + "rateLimited"
            && e.RetryAfter <= TimeSpan.Zero)
        {
            // The authority refuses to replace the old certificate, because it was replaced already or belongs to
            // another account. So order the new certificate without naming the old one.
            return await BeginAsync(authority, host, null, cancellation);
        }
    }

    private async Task ProveAsync(string url, Action<string, string> publish, CancellationToken cancellation)
    {
        var (authorization, _) = await PostAsync(url, null, cancellation);
        if (Text(authorization, "status") == "valid")
            return;
        var challenge = Items(authorization, "challenges").FirstOrDefault(c => Text(c, "type") == "http-01")
            ?? throw new AcmeException("the authority offers no proof over HTTP (http-01)");
        var token = Text(challenge, "token");
        publish(token, account.AnswerTo(token));
        await PostAsync(Url(challenge, "url"), new JsonObject(), cancellation);
        await AwaitAsync(url, "valid", cancellation);
    }

    // Waits until an order or an authorization has the wanted status. If the authority reports a failure, its reason is
    // thrown as an exception.
    private async Task<JsonNode> AwaitAsync(string url, string wanted, CancellationToken cancellation)
    {
        for (var looks = 0; looks < LooksMost; looks++)
        {
            var (seen, _) = await PostAsync(url, null, cancellation);
            var status = Text(seen, "status");
            if (status == wanted)
                return seen;
            if (status is not ("pending" or "ready" or "processing"))
                throw new AcmeException(Reason(seen) ?? $"the authority says {status}");
            await Task.Delay(looks < 10 ? s_pause : s_longestPause, time, cancellation);
        }
        throw new AcmeException("the certificate authority did not finish its check in time");
    }

    private JsonObject Account()
    {
        var account = new JsonObject { ["termsOfServiceAgreed"] = true };
        if (email.Length > 0)
            account["contact"] = new JsonArray($"mailto:{email}");
        return account;
    }

    private static byte[] Request(string host, ECDsa key)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        var request = new CertificateRequest(new X500DistinguishedName(""), key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } };
        return request.CreateSigningRequest();
    }

    private async Task<(JsonNode Answer, string? Location)> PostAsync(string url, JsonNode? payload, CancellationToken cancellation)
    {
        using var response = await SendAsync(url, payload, cancellation);
        return (await ReadAsync(response, cancellation), response.Headers.Location?.ToString());
    }

    private async Task<HttpResponseMessage> SendAsync(string url, JsonNode? payload, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var nonce = Interlocked.Exchange(ref _nonce, null) ?? await NonceAsync(cancellation);
            using var content = new StringContent(account.Sign(url, nonce, _address, payload?.ToJsonString() ?? ""), Encoding.UTF8);
            content.Headers.ContentType = new MediaTypeHeaderValue("application/jose+json");
            var response = await http.PostAsync(new Uri(url), content, cancellation);
            _nonce = Nonce(response);
            if (response.IsSuccessStatusCode)
                return response;
            using (response)
            {
                var refusal = await RefusalAsync(response, cancellation);
                // A nonce is valid only once and for a limited time. So after this error, the request is repeated with
                // a new one.
                if (refusal.Type != Errors + "badNonce" || attempt == NoncesMost)
                    throw refusal;
            }
        }
    }

    private async Task<string> NonceAsync(CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Head, Url(_directory!, "newNonce"));
        using var response = await http.SendAsync(request, cancellation);
        return Nonce(response) ?? throw (response.IsSuccessStatusCode
            ? new AcmeException("the authority sent no nonce") : await RefusalAsync(response, cancellation));
    }

    private static string? Nonce(HttpResponseMessage response) => response.Headers.TryGetValues("Replay-Nonce", out var values) ? values.First() : null;

    private async Task<JsonNode> ReadAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        if (!response.IsSuccessStatusCode)
            throw await RefusalAsync(response, cancellation);
        try
        {
            return JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellation)) as JsonObject
                ?? throw new AcmeException("the authority's response is empty");
        }
        catch (JsonException)
        {
            throw new AcmeException($"{response.RequestMessage?.RequestUri} is not an ACME directory");
        }
    }

    private async Task<AcmeException> RefusalAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        var retry = response.Headers.RetryAfter;
        var wait = retry?.Delta ?? retry?.Date - (response.Headers.Date ?? time.GetUtcNow()) ?? TimeSpan.Zero;
        try
        {
            if (JsonNode.Parse(await response.Content.ReadAsStringAsync(cancellation)) is JsonObject problem
                && Text(problem, "type") is { Length: > 0 } type)
            {
                var way = type == Errors + "externalAccountRequired" ? " (set acme-eab)" : "";
                return new AcmeException(Text(problem, "detail") + way, type) { RetryAfter = wait };
            }
        }
        catch (JsonException)
        {
            // The body is not an ACME error message, so the address probably does not belong to an ACME authority. The
            // exception below shows only the status code.
        }
        return new AcmeException($"{response.RequestMessage?.RequestUri} answers {(int)response.StatusCode}")
        {
            RetryAfter = wait,
        };
    }

    // Returns the authority's reason why an order or the check of a host failed. An order has the error itself. The
    // check of a host has it in one of its challenges.
    private static string? Reason(JsonNode seen) =>
        Items(seen, "challenges").Prepend(seen).Select(s => s["error"] is JsonObject error ? Text(error, "detail") : "")
            .FirstOrDefault(d => d.Length > 0);

    private static string Url(JsonNode node, string name) =>
        Text(node, name) is { Length: > 0 } url ? url : throw new AcmeException($"the authority's answer has no {name}");

    private static string Text(JsonNode node, string name) =>
        node[name] is JsonValue value && value.TryGetValue<string>(out var text) ? text : "";

    private static bool Time(JsonNode node, string name, out DateTimeOffset time) =>
        DateTimeOffset.TryParse(Text(node, name), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal,
            out time);

    private static IEnumerable<JsonNode> Items(JsonNode node, string name) =>
        node[name] is JsonArray items ? items.OfType<JsonNode>() : [];
}
