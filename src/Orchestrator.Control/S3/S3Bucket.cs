using System.Xml;
using Amazon.Runtime;
using Amazon.S3;
using Orchestrator.Outside;
using Polly;
using Polly.Retry;

namespace Orchestrator.Control.S3;

/// <summary>Sends requests for one bucket to an S3 server, and repeats those that fail for a moment.</summary>
internal sealed class S3Bucket : IDisposable
{
    private const int MaxAttempts = 10, MaxFirstAttempts = 4;

    private readonly S3Server _server;
    private readonly S3Timing _timing;
    private readonly AmazonS3Client _client;
    private bool _hasSucceeded;

    /// <exception cref="InvalidDataException">A setting of the server is wrong.</exception>
    public S3Bucket(string name, S3Server server, S3Timing timing, EnvironmentProxy proxy)
    {
        (Name, Silence, _server, _timing) = (name, new S3Silence(server, timing.Silence), server, timing);
        _client = S3Client.Create(server, name, new S3Connections(Silence, proxy));
    }

    public string Name { get; }

    public S3Silence Silence { get; }

    /// <param name="request">Is called for each attempt.</param>
    /// <exception cref="IOException">The server has refused the request, or cannot be reached.</exception>
    public Task<T> SendAsync<T>(Func<AmazonS3Client, Task<T>> request, bool isUpload, CancellationToken cancellation) =>
        RepeatAsync(() => SendOnceAsync(request), isUpload, cancellation);

    /// <exception cref="S3TransientException">Another attempt may succeed.</exception>
    public async Task<T> SendOnceAsync<T>(Func<AmazonS3Client, Task<T>> request)
    {
        try
        {
            return await request(_client);
        }
        catch (AmazonServiceException e)
        {
            throw S3Refusals.Of(e, _server);
        }
        catch (Exception e) when (e is XmlException or FormatException or OverflowException)
        {
            throw new IOException($"the S3 server answered {S3Refusals.WrongForm}", e);
        }
        catch (AmazonClientException e)
        {
            throw new InvalidDataException($"the request to the S3 server cannot be made: {e.Message}");
        }
    }

    /// <summary>
    /// Repeats an attempt for minutes, because hours of work may depend on it. The first request gets only seconds,
    /// because its address may be wrong, and a user may be waiting.
    /// </summary>
    public async Task<T> RepeatAsync<T>(Func<Task<T>> attempt, bool isUpload, CancellationToken cancellation)
    {
        var retries = new ResiliencePipelineBuilder().AddRetry(new RetryStrategyOptions
        {
            MaxRetryAttempts = MaxAttempts - 1,
            ShouldHandle = tried => ValueTask.FromResult(tried.Outcome.Exception is S3TransientException failure
                && (tried.AttemptNumber + 1 < MaxFirstAttempts || _hasSucceeded || (isUpload && failure.HasAnswered))),
            DelayGenerator = tried => ValueTask.FromResult<TimeSpan?>(_timing.PauseAfter(tried.AttemptNumber + 1)),
        }).Build();
        var result = await retries.ExecuteAsync(async _ => await attempt(), cancellation);
        _hasSucceeded = true;
        return result;
    }

    public void Dispose() => _client.Dispose();
}
