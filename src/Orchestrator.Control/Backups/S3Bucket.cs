using System.Xml.Linq;
using Polly;
using Polly.Retry;

namespace Orchestrator.Control.Backups;

/// <summary>Sends requests for one bucket to an S3 server, and repeats those that fail for a moment.</summary>
internal sealed class S3Bucket(string bucket, S3Server server, S3Timing timing) : IDisposable
{
    private const int AttemptsMost = 10, FirstAttemptsMost = 4;

    private bool _hasSucceeded;

    public S3Connection Connection { get; } = new(server, timing.Silence);

    /// <summary>Returns the URL of a file, or that of the bucket if <paramref name="key"/> is null.</summary>
    public string UrlOf(string? key) => $"{server.Url.TrimEnd('/')}/{Uri.EscapeDataString(bucket)}"
        + (key is null ? "" : $"/{string.Join('/', key.Split('/').Select(Uri.EscapeDataString))}");

    /// <exception cref="IOException">The server has refused the request.</exception>
    public Task<HttpResponseMessage> SendAsync(
        HttpMethod method, string url, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        RepeatAsync(() => SendOnceAsync(method, url, content, cancellation), !content.IsEmpty, cancellation);

    /// <summary>Sends a request whose answer is XML.</summary>
    public Task<XDocument> AskAsync(
        HttpMethod method, string url, ReadOnlyMemory<byte> content, CancellationToken cancellation) =>
        RepeatAsync(async () =>
        {
            using var answer = await SendOnceAsync(method, url, content, cancellation);
            return await Connection.ReadResultAsync(answer, cancellation);
        }, !content.IsEmpty, cancellation);

    /// <summary>
    /// Repeats an attempt for minutes, because hours of work may depend on it. The first request gets only seconds,
    /// because its address may be wrong, and a user may be waiting.
    /// </summary>
    public async Task<T> RepeatAsync<T>(Func<Task<T>> attempt, bool isUpload, CancellationToken cancellation)
    {
        var retries = new ResiliencePipelineBuilder().AddRetry(new RetryStrategyOptions
        {
            MaxRetryAttempts = AttemptsMost - 1,
            ShouldHandle = tried => ValueTask.FromResult(tried.Outcome.Exception is S3TransientException failure
                && (tried.AttemptNumber + 1 < FirstAttemptsMost || _hasSucceeded || (isUpload && failure.HasAnswered))),
            DelayGenerator = tried => ValueTask.FromResult<TimeSpan?>(timing.PauseAfter(tried.AttemptNumber + 1)),
        }).Build();
        var result = await retries.ExecuteAsync(async _ => await attempt(), cancellation);
        _hasSucceeded = true;
        return result;
    }

    public void Dispose() => Connection.Dispose();

    private async Task<HttpResponseMessage> SendOnceAsync(
        HttpMethod method, string url, ReadOnlyMemory<byte> content, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(method, url);
        return await Connection.SendAsync(request, content, cancellation);
    }
}
