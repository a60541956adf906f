using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using System.Security.Authentication;
using Orchestrator.Execution;
using Orchestrator.Outside;

namespace Orchestrator.Oci.Registry;

/// <summary>Sends HTTP requests to registries, with authorization and retries. All failures become a
/// <see cref="RegistryException"/>.</summary>
internal sealed class RegistryConnection : IDisposable
{
    private const int TokenSizeMax = 1 << 20;

    // A cache may fetch a whole layer before it answers, and discard its work when the client leaves.
    private const int BlobPatienceFactor = 10;

    private readonly RegistryOptions _options;
    private readonly Uri? _address;
    private readonly HttpClient _http;
    private readonly RegistryAuthorization _authorization;

    /// <param name="options">The settings.</param>
    /// <param name="address">The address of the only server of this connection; null: the name of each image's registry
    /// gives the address.</param>
    public RegistryConnection(RegistryOptions options, Uri? address = null)
    {
        (_options, _address) = (options, address);
        _http = OutsideClient.Create(new OutsideOptions
        {
            ConnectTimeout = ConnectTimeout, Proxy = options.Proxy, Redirects = Redirects.FollowWithBody,
            Destinations = options.Destinations,
            Adjust = handler =>
            {
                handler.SslOptions.RemoteCertificateValidationCallback = new RegistryTrust(options).Accepts;
                options.Connecting(handler);
            },
        });
        _http.MaxResponseContentBufferSize = TokenSizeMax;
        _authorization = new RegistryAuthorization(_http);
        Retries = new RegistryRetries(options);
    }

    public RegistryRetries Retries { get; }

    /// <summary>See <see cref="RegistryOptions.RangesAfter"/>.</summary>
    public TimeSpan RangesAfter => _options.RangesAfter;

    private TimeSpan ConnectTimeout =>
        _options.ConnectTimeout < _options.IdleTimeout ? _options.ConnectTimeout : _options.IdleTimeout;

    /// <summary>Returns the address at which a registry checks credentials.</summary>
    public Uri Address(string registry) => new(BaseAddress(registry), "v2/");

    public Uri Address(ImageReference image, string path) => new(BaseAddress(image.Registry), $"v2/{image.Repository}/{path}");

    /// <summary>Repeats an attempt from its start if it fails with a transient error.</summary>
    public Task<T> RetryAsync<T>(Func<CancellationToken, Task<T>> attempt, CancellationToken cancellation) =>
        Retries.RunAsync(attempt, cancellation);

    /// <summary>Sends a request, and repeats it with authorization if the registry asks for that. The caller disposes
    /// the response, whose body is not read yet.</summary>
    public async Task<HttpResponseMessage> SendAsync(RegistryPurpose purpose, Func<HttpRequestMessage> makeRequest, CancellationToken cancellation)
    {
        var first = makeRequest();
        var asked = first.RequestUri!;
        var response = await AuthorizeAsync(purpose, first, makeRequest, cancellation);
        var answering = response.RequestMessage!.RequestUri!;
        if (response.StatusCode != HttpStatusCode.Unauthorized || purpose.Access != RegistryAccess.Pull
            || RedirectTarget.Of(asked, answering) is not { } target)
            return response;
        response.Dispose();
        return await AuthorizeAsync(purpose with { Target = target }, MakeThere(), MakeThere, cancellation);

        HttpRequestMessage MakeThere()
        {
            var request = makeRequest();
            request.RequestUri = answering;
            return request;
        }
    }

    /// <summary>Reads the body of a response, and fails if no data comes for some time.</summary>
    /// <param name="read">Reads the body, and calls the action for all received data.</param>
    public async Task<T> ReadAsync<T>(
        RegistryPurpose purpose, HttpResponseMessage response, Func<Stream, Action, CancellationToken, Task<T>> read,
        CancellationToken cancellation)
    {
        using var silence = new TimeLimit(_options.StallTimeout, cancellation);
        return await GuardAsync(purpose, ReadBodyAsync, silence, cancellation);

        async Task<T> ReadBodyAsync(CancellationToken c)
        {
            await using var body = await response.Content.ReadAsStreamAsync(c);
            return await read(body, silence.Restart, c);
        }
    }

    /// <summary>Runs network code, and converts its errors into a <see cref="RegistryException"/>.</summary>
    public async Task<T> GuardAsync<T>(RegistryPurpose purpose, Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        using var silence = new TimeLimit(_options.IdleTimeout, cancellation);
        return await GuardAsync(purpose, work, silence, cancellation);
    }

    /// <param name="silence">Cancels the work when the registry does not respond for too long. The work may extend the
    /// time.</param>
    private async Task<T> GuardAsync<T>(
        RegistryPurpose purpose, Func<CancellationToken, Task<T>> work, TimeLimit silence,
        CancellationToken cancellation)
    {
        try
        {
            return await work(silence.Token);
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            var waited = silence.IsExpired ? silence.Length : ConnectTimeout;
            throw purpose.Fail(
                RegistryFailure.Unreachable, $"unreachable: no answer for {waited.TotalSeconds:0.#} s", null, e);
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

    private async Task<HttpResponseMessage> AuthorizeAsync(
        RegistryPurpose purpose, HttpRequestMessage first, Func<HttpRequestMessage> makeRequest,
        CancellationToken cancellation)
    {
        var (asked, known) = (first.RequestUri!, _authorization.Known(purpose));
        var response = await SendOnceAsync(purpose, first, known, cancellation);
        // Amazon's ECR answers an expired password with 403, and there may be a new one by now.
        if (known is not null && first.Content is null && IsFrom(asked, response, HttpStatusCode.Forbidden))
        {
            response.Dispose();
            response = await SendOnceAsync(purpose, makeRequest(), known = null, cancellation);
        }
        if (!IsFrom(asked, response, HttpStatusCode.Unauthorized))
            return response;
        using (response)
        {
            // No timeout applies to this call, because the user may have to type a passphrase.
            var credentials = await FindCredentialsAsync(purpose, asked, cancellation);
            var answer = await GuardAsync(
                purpose, c => _authorization.AnswerAsync(purpose, response, credentials, known, c), cancellation);
            return answer is not null
                ? await SendOnceAsync(purpose, makeRequest(), answer, cancellation)
                : throw await RegistryRefusal.OfAsync(purpose, response, cancellation);
        }
    }

    private static bool IsFrom(Uri server, HttpResponseMessage response, HttpStatusCode status) =>
        response.StatusCode == status && OutsideClient.IsSameServer(server, response.RequestMessage!.RequestUri!);

    // Permits protect the registries that have a login. So only such a registry may lead to the login of another.
    private async Task<RegistryCredentials?> FindCredentialsAsync(
        RegistryPurpose purpose, Uri server, CancellationToken cancellation)
    {
        var own = await _options.FindCredentials(purpose.Image.Registry, cancellation);
        if (purpose.Target is not { } target || own is null)
            return own;
        var isSafe = server.Scheme == Uri.UriSchemeHttps || UsesPlainHttp(server, target.Registry);
        return isSafe && _options.LendsLogins ? await _options.FindCredentials(target.Registry, cancellation) : null;
    }

    private async Task<HttpResponseMessage> SendOnceAsync(
        RegistryPurpose purpose, HttpRequestMessage request, AuthenticationHeaderValue? authorization, CancellationToken cancellation)
    {
        request.Headers.Authorization = authorization;
        var response = request.Content is null
            ? await SendWithoutContentAsync(purpose, request, cancellation)
            : await SendContentAsync(purpose, request, cancellation);
        if (response.StatusCode == HttpStatusCode.Forbidden)
            _authorization.Forget(purpose);
        return response;
    }

    private async Task<HttpResponseMessage> SendWithoutContentAsync(
        RegistryPurpose purpose, HttpRequestMessage request, CancellationToken cancellation)
    {
        if (_options.Proxy.Problem is { } problem)
            throw purpose.Fail(RegistryFailure.Unsupported, problem);
        // Only blobs may come over plain HTTP, because their digest is verified.
        request.Options.Set(OutsideClient.MayUsePlainHttp, purpose.Blob is not null);
        var isWholeBlob = purpose.Blob is not null && request.Method == HttpMethod.Get && request.Headers.Range is null;
        var limit = _options.IdleTimeout * (isWholeBlob && _options.IdleTimeout.Ticks > 0 ? BlobPatienceFactor : 1);
        using var silence = new TimeLimit(limit, cancellation);
        return await GuardAsync(
            purpose, c => _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, c), silence, cancellation);
    }

    private async Task<HttpResponseMessage> SendContentAsync(RegistryPurpose purpose, HttpRequestMessage request, CancellationToken cancellation)
    {
        var blob = request.Content as BlobContent;
        var endsUpload = blob is null && request.Method == HttpMethod.Put && purpose.Blob is not null;
        using var silence = new TimeLimit(endsUpload ? _options.UploadEndTimeout : _options.IdleTimeout, cancellation);
        if (blob is not null)
        {
            blob.OnProgress = () => silence.Restart(_options.IdleTimeout);
            blob.OnEnd = () => silence.Restart(_options.UploadEndTimeout);
        }
        try
        {
            return await GuardAsync(
                purpose, c => _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, c),
                silence, cancellation);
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
        return UsesPlainHttp(secure, registry) ? new Uri($"http://{host}/") : secure;
    }

    private bool UsesPlainHttp(Uri server, string registry) =>
        server.IsLoopback || _options.InsecureRegistries.Contains(registry);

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
}
