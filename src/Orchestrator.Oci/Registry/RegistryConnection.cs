using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using System.Security.Authentication;
using System.Text.Json;
using Polly;
using Polly.Retry;

namespace Orchestrator.Oci.Registry;

/// <summary>Sends HTTP requests to registries, with authorization and retries. All failures become a
/// <see cref="RegistryException"/>.</summary>
internal sealed class RegistryConnection : IDisposable
{
    private const int RedirectsMax = 5;

    // These limit the responses that contain no image data: tokens and error messages.
    private const int TokenSizeMax = 1 << 20, ReasonSizeMax = 1 << 16;

    private static readonly TimeSpan s_reasonTimeout = TimeSpan.FromSeconds(5);

    private readonly RegistryOptions _options;
    private readonly Uri? _address;
    private readonly HttpClient _http;
    private readonly RegistryAuthorization _authorization;
    private readonly ResiliencePipeline _retries;

    /// <param name="options">The settings.</param>
    /// <param name="address">The address of the only server of this connection; null: the name of each image's registry
    /// gives the address.</param>
    public RegistryConnection(RegistryOptions options, Uri? address = null)
    {
        (_options, _address) = (options, address);
        // Harbor takes a request with its cookie for one from a browser, and refuses it without a CSRF token.
        var handler = new SocketsHttpHandler
        {
            UseCookies = false,
            ConnectTimeout =
                options.ConnectTimeout < options.IdleTimeout ? options.ConnectTimeout : options.IdleTimeout,
            Proxy = options.Proxy,
            PooledConnectionIdleTimeout = TimeSpan.FromSeconds(30),
        };
        handler.SslOptions.RemoteCertificateValidationCallback = new RegistryTrust(options).Accepts;
        options.Connecting(handler);
        _http = new HttpClient(handler)
        {
            Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = TokenSizeMax,
        };
        _http.DefaultRequestHeaders.UserAgent.ParseAdd("orchestrator/0.1");
        _authorization = new RegistryAuthorization(_http);
        _retries = new ResiliencePipelineBuilder { TimeProvider = options.Time }.AddRetry(new RetryStrategyOptions
        {
            ShouldHandle = new PredicateBuilder()
                .Handle<RegistryException>(e => e.IsTransient && !(e.RetryAfter > options.RetryAfterMax)),
            MaxRetryAttempts = Math.Max(1, options.AttemptsMax - 1),
            Delay = options.RetryDelay,
            BackoffType = DelayBackoffType.Exponential,
            UseJitter = true,
            // With null, the exponential delay from above applies.
            DelayGenerator = failed =>
                new(failed.Outcome.Exception is RegistryException { RetryAfter: { Ticks: > 0 } time } ? time : null),
        }).Build();
    }

    /// <summary>See <see cref="RegistryOptions.RangesAfter"/>.</summary>
    public TimeSpan RangesAfter => _options.RangesAfter;

    /// <summary>Returns the address at which a registry checks credentials.</summary>
    public Uri Address(string registry) => new(BaseAddress(registry), "v2/");

    public Uri Address(ImageReference image, string path) => new(BaseAddress(image.Registry), $"v2/{image.Repository}/{path}");

    /// <summary>Repeats an attempt from its start if it fails with a transient error.</summary>
    public async Task<T> RetryAsync<T>(Func<CancellationToken, Task<T>> attempt, CancellationToken cancellation) =>
        _options.AttemptsMax <= 1
            ? await attempt(cancellation)
            : await _retries.ExecuteAsync(async c => await attempt(c), cancellation);

    /// <summary>Sends a request, and repeats it with authorization if the registry asks for that. The caller disposes
    /// the response, whose body is not read yet.</summary>
    public async Task<HttpResponseMessage> SendAsync(RegistryPurpose purpose, Func<HttpRequestMessage> makeRequest, CancellationToken cancellation)
    {
        var first = makeRequest();
        var asked = first.RequestUri!;
        var authorization = _authorization.Known(purpose);
        var response = await SendOnceAsync(purpose, first, authorization, cancellation);
        // The credentials belong to the registry, so other servers to which it redirects do not get them.
        if (response.StatusCode != HttpStatusCode.Unauthorized || !IsSame(asked, response.RequestMessage!.RequestUri!))
            return response;
        using (response)
        {
            // No timeout applies to this call, because the user may have to type a passphrase.
            var credentials = await _options.FindCredentials(purpose.Image.Registry, cancellation);
            var refused = authorization;
            authorization = await GuardAsync(
                purpose, c => _authorization.AnswerAsync(purpose, response, credentials, refused, c), cancellation);
            if (authorization is null)
                throw purpose.Fail(RegistryFailure.Unauthorized,
                    $"unauthorized: {(await ReasonAsync(response, cancellation)).Reason}", response.StatusCode);
        }
        return await SendOnceAsync(purpose, makeRequest(), authorization, cancellation);
    }

    /// <summary>Reads the body of a response, and fails if no data comes for some time.</summary>
    /// <param name="read">Reads the body, and calls the action for all received data.</param>
    public async Task<T> ReadAsync<T>(
        RegistryPurpose purpose, HttpResponseMessage response, Func<Stream, Action, CancellationToken, Task<T>> read,
        CancellationToken cancellation)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        silence.CancelAfter(_options.StallTimeout);
        return await GuardAsync(purpose, ReadBodyAsync, silence, () => _options.StallTimeout, cancellation);

        async Task<T> ReadBodyAsync(CancellationToken c)
        {
            await using var body = await response.Content.ReadAsStreamAsync(c);
            return await read(body, () => silence.CancelAfter(_options.StallTimeout), c);
        }
    }

    /// <summary>Converts an error response into an exception.</summary>
    public static async Task<RegistryException> RefusalAsync(RegistryPurpose purpose, HttpResponseMessage response, CancellationToken cancellation)
    {
        var (failure, words) = response.StatusCode switch
        {
            HttpStatusCode.NotFound => (RegistryFailure.NotFound, "not found:"),
            HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => (RegistryFailure.Unauthorized, "unauthorized:"),
            HttpStatusCode.ProxyAuthenticationRequired =>
                (RegistryFailure.Unreachable, "the proxy needs a valid login in HTTP_PROXY:"),
            _ => (RegistryFailure.BadAnswer, "the registry answered"),
        };
        var (reason, code) = await ReasonAsync(response, cancellation);
        var wait = WaitOf(response);
        var asked = wait is null ? "" : $"; it asks to wait for {wait.Value.TotalSeconds:0} s";
        return new(failure, purpose.Image, purpose.Blob, $"{words} {reason}{asked}", response.StatusCode)
        {
            Code = code, RetryAfter = wait,
        };
    }

    /// <summary>Runs network code, and converts its errors into a <see cref="RegistryException"/>.</summary>
    public async Task<T> GuardAsync<T>(RegistryPurpose purpose, Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        silence.CancelAfter(_options.IdleTimeout);
        return await GuardAsync(purpose, work, silence, () => _options.IdleTimeout, cancellation);
    }

    /// <param name="silence">Cancels the work when the registry does not respond for too long. The work may extend the
    /// time.</param>
    /// <param name="limit">The time limit that the error message names.</param>
    private static async Task<T> GuardAsync<T>(
        RegistryPurpose purpose, Func<CancellationToken, Task<T>> work, CancellationTokenSource silence,
        Func<TimeSpan> limit, CancellationToken cancellation)
    {
        try
        {
            return await work(silence.Token);
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            throw purpose.Fail(
                RegistryFailure.Unreachable, $"unreachable: no answer for {limit().TotalSeconds:0.#} s", null, e);
        }
        catch (HttpRequestException e)
        {
            throw purpose.Fail(RegistryFailure.Unreachable, $"unreachable: {Cause(e)}", e.StatusCode, e);
        }
        catch (IOException e) when (e is HttpIOException || e.InnerException is SocketException)
        {
            throw purpose.Fail(RegistryFailure.Unreachable, $"connection lost: {e.Message}", null, e);
        }
    }

    public void Dispose() => _http.Dispose();

    private static bool IsSame(Uri asked, Uri answering) =>
        asked.GetLeftPart(UriPartial.Authority) == answering.GetLeftPart(UriPartial.Authority);

    private async Task<HttpResponseMessage> SendOnceAsync(
        RegistryPurpose purpose, HttpRequestMessage request, AuthenticationHeaderValue? authorization, CancellationToken cancellation)
    {
        request.Headers.Authorization = authorization;
        return request.Content is null
            ? await FollowAsync(purpose, request, await SendAsync(purpose, request, cancellation), cancellation)
            : await SendContentAsync(purpose, request, cancellation);
    }

    private Task<HttpResponseMessage> SendAsync(RegistryPurpose purpose, HttpRequestMessage request,
        CancellationToken cancellation) =>
        _options.Proxy.Problem is { } problem ? throw purpose.Fail(RegistryFailure.Unsupported, problem)
        : GuardAsync(purpose, c => _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, c), cancellation);

    /// <summary>Follows redirects from HTTPS to HTTP, which .NET does not. Only blobs may come over plain HTTP, because
    /// their digest is verified. No credentials are sent there.</summary>
    private async Task<HttpResponseMessage> FollowAsync(
        RegistryPurpose purpose, HttpRequestMessage request, HttpResponseMessage response,
        CancellationToken cancellation)
    {
        for (var redirects = 0; purpose.Blob is not null && redirects < RedirectsMax; redirects++)
        {
            if (PlainLocation(response) is not { } location)
                return response;
            response.Dispose();
            var plain = new HttpRequestMessage(request.Method, location);
            plain.Headers.Range = request.Headers.Range;
            response = await SendAsync(purpose, plain, cancellation);
        }
        return response;
    }

    private static Uri? PlainLocation(HttpResponseMessage response) =>
        (int)response.StatusCode is 301 or 302 or 303 or 307 or 308
            && response.Headers.Location is { IsAbsoluteUri: true, Scheme: "http" } location ? location : null;

    private async Task<HttpResponseMessage> SendContentAsync(RegistryPurpose purpose, HttpRequestMessage request, CancellationToken cancellation)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var blob = request.Content as BlobContent;
        var endsUpload = blob is null && request.Method == HttpMethod.Put && purpose.Blob is not null;
        var limit = endsUpload ? _options.UploadEndTimeout : _options.IdleTimeout;
        silence.CancelAfter(limit);
        if (blob is not null)
        {
            blob.OnProgress = () => silence.CancelAfter(_options.IdleTimeout);
            blob.OnEnd = () => silence.CancelAfter(limit = _options.UploadEndTimeout);
        }
        try
        {
            return await GuardAsync(
                purpose, c => _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, c),
                silence, () => limit, cancellation);
        }
        catch (RegistryException) when (blob?.Failure is not null)
        {
            ExceptionDispatchInfo.Throw(blob.Failure);
            throw;
        }
    }

    private Uri BaseAddress(string registry)
    {
        if (_address is not null)
            return _address;
        var host = registry == ImageReference.DefaultRegistry ? "registry-1.docker.io" : registry;
        var secure = new Uri($"https://{host}/");
        return secure.IsLoopback || _options.InsecureRegistries.Contains(registry) ? new Uri($"http://{host}/") : secure;
    }

    private static string Cause(HttpRequestException e) => (e.HttpRequestError, e.InnerException) switch
    {
        (HttpRequestError.NameResolutionError, _) => $"unknown host ({e.Message})",
        (HttpRequestError.SecureConnectionError, AuthenticationException inner) => $"TLS failed: {inner.Message}",
        (HttpRequestError.SecureConnectionError, _) =>
            $"TLS failed: {e.Message} (for a registry without TLS, add the flag --insecure-registry)",
        (_, SocketException { SocketErrorCode: SocketError.ConnectionRefused }) => $"connection refused ({e.Message})",
        (HttpRequestError.ProxyTunnelError, _) =>
            $"{e.Message} (HTTPS_PROXY names the proxy, and its login if it needs one)",
        // Use the message of the outer exception, because it also contains the address.
        (_, SocketException) => e.Message,
        _ => e.Message,
    };

    /// <summary>Returns the first error in the distribution API's error document, or else the status line.</summary>
    private static async Task<(string Reason, string? Code)> ReasonAsync(HttpResponseMessage response,
        CancellationToken cancellation)
    {
        var line = $"{(int)response.StatusCode} {response.ReasonPhrase}";
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(s_reasonTimeout);
        try
        {
            await using var body = await response.Content.ReadAsStreamAsync(limit.Token);
            var content = new byte[ReasonSizeMax];
            var length = await body.ReadAtLeastAsync(content, content.Length, throwOnEndOfStream: false, limit.Token);
            using var document = JsonDocument.Parse(content.AsMemory(0, length));
            return document.RootElement.TryGetProperty("errors", out var errors) && errors.ValueKind == JsonValueKind.Array && errors.GetArrayLength() > 0
                ? ($"{line} ({Text(errors[0], "code")}: {Text(errors[0], "message")})", Text(errors[0], "code"))
                : (line, null);
        }
        catch (Exception e) when (e is JsonException or HttpRequestException or IOException or InvalidOperationException
            || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return (line, null);
        }
    }

    private static TimeSpan? WaitOf(HttpResponseMessage response) => response.Headers.RetryAfter switch
    {
        { Delta: { } time } => time,
        { Date: { } date } => TimeSpan.FromSeconds(Math.Max(0, (date - DateTimeOffset.UtcNow).TotalSeconds)),
        _ => null,
    };

    private static string Text(JsonElement error, string name) => error.TryGetProperty(name, out var value) ? value.ToString() : "?";
}
