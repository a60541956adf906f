using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.DockerSpecs;
using Orchestrator.Execution;

namespace Orchestrator.Cli.Migrating.Docker;

/// <summary>Calls the Docker Engine API of another machine.</summary>
internal sealed class DockerHost : IDisposable
{
    private const int AnswerBytesMost = 64 << 20;

    // Docker answers a stop when the container has ended, and a save when it has packed the image.
    private static readonly TimeSpan s_limit = TimeSpan.FromMinutes(30);
    private readonly HttpClient _client;
    private readonly CancellationToken _cancellation;
    private readonly IHostLink _link;

    public DockerHost(string destination, IHostLink link, CancellationToken cancellation)
    {
        (Destination, _link, _cancellation) = (destination, link, cancellation);
        _client = new HttpClient(link.Handler, disposeHandler: false)
        {
            BaseAddress = new Uri("http://docker"), Timeout = s_limit, MaxResponseContentBufferSize = AnswerBytesMost,
        };
    }

    public string Destination { get; }

    /// <inheritdoc cref="IHostLink.Run"/>
    public string Run(string script, string input = "") => _link.Run(script, input, _cancellation);

    public RequestJson Get(string path) =>
        Find(path) ?? throw new RefusedException($"{Destination}: Docker has no {Text.OneLine(path)}");

    /// <summary>Returns null if Docker has no such object.</summary>
    public RequestJson? Find(string path)
    {
        var (status, answer) = Try(HttpMethod.Get, path);
        return status == HttpStatusCode.NotFound ? null : Check(status, answer);
    }

    public RequestJson Post(string path, JsonNode? body = null)
    {
        var (status, answer) = Try(HttpMethod.Post, path, body);
        return Check(status, answer);
    }

    /// <summary>Makes a call whose refusal the caller judges.</summary>
    public (HttpStatusCode Status, RequestJson Answer) Try(HttpMethod method, string path, JsonNode? body = null)
    {
        using var request = new HttpRequestMessage(method, path);
        if (body is not null)
            request.Content = new StringContent(body.ToJsonString(), new MediaTypeHeaderValue("application/json"));
        using var response = Send(request, HttpCompletionOption.ResponseContentRead, _cancellation);
        return (response.StatusCode, Read(response));
    }

    /// <summary>Removes an object, also after Ctrl-C. A failure leaves it to the next command.</summary>
    public void Remove(string path)
    {
        using var request = new HttpRequestMessage(HttpMethod.Delete, path);
        using var late = new TimeLimit(TimeSpan.FromSeconds(3));
        try
        {
            var limit = _cancellation.IsCancellationRequested ? late.Token : _cancellation;
            Send(request, HttpCompletionOption.ResponseContentRead, limit).Dispose();
        }
        catch (Exception e) when (e is RefusedException or OperationCanceledException)
        {
            // The caller's own error says more.
        }
    }

    /// <summary>Returns an answer whose content is still to be read.</summary>
    public HttpResponseMessage Open(HttpMethod method, string path, byte[]? body = null)
    {
        using var request = new HttpRequestMessage(method, path);
        request.Content = body is null ? null : new ByteArrayContent(body);
        var response = Send(request, HttpCompletionOption.ResponseHeadersRead, _cancellation);
        if (response.IsSuccessStatusCode)
            return response;
        using (response)
            throw Refusal(response.StatusCode, Read(response));
    }

    public RefusedException Refusal(HttpStatusCode status, RequestJson answer) => new RefusedException(
        $"{Destination}: Docker answers {(int)status}: {Text.OneLine(answer["message"].Text)}");

    /// <summary>Returns a short name for a text that may contain passwords.</summary>
    public static string Hash(string text) => Hash(Encoding.UTF8.GetBytes(text));

    public static string Hash(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content))[..32];

    public void Dispose()
    {
        _client.Dispose();
        _link.Dispose();
    }

    private RequestJson Check(HttpStatusCode status, RequestJson answer) =>
        status < HttpStatusCode.BadRequest ? answer : throw Refusal(status, answer);

    private HttpResponseMessage Send(HttpRequestMessage request, HttpCompletionOption end, CancellationToken stop)
    {
        try
        {
            return _client.SendAsync(request, end, stop).GetAwaiter().GetResult();
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ConfigurationLimitExceeded)
        {
            throw new RefusedException($"{Destination}: Docker's answer has more than {AnswerBytesMost >> 20} MiB");
        }
        catch (HttpRequestException e)
        {
            stop.ThrowIfCancellationRequested();
            var reason = _link.FindFailure() is { Length: > 0 } said ? said : e.Message;
            throw new RefusedException($"cannot reach Docker at {Destination}: {reason}", ExitCode.Unreachable);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new RefusedException($"{Destination}: Docker has not answered in {s_limit.TotalMinutes:0} minutes");
        }
    }

    private RequestJson Read(HttpResponseMessage response)
    {
        response.Content.LoadIntoBufferAsync(AnswerBytesMost, _cancellation).GetAwaiter().GetResult();
        try
        {
            return RequestJson.Parse(response.Content.ReadAsByteArrayAsync(_cancellation).GetAwaiter().GetResult());
        }
        catch (JsonException)
        {
            throw new RefusedException($"{Destination}: Docker's answer {(int)response.StatusCode} is not JSON");
        }
    }
}
