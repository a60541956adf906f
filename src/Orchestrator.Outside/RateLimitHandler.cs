using System.Net;
using Polly;
using Polly.Retry;

namespace Orchestrator.Outside;

/// <summary>Sends a request again while the server answers with 429.</summary>
internal sealed class RateLimitHandler(RateLimitRule rule) : DelegatingHandler
{
    private readonly ResiliencePipeline<HttpResponseMessage> _repeats =
        new ResiliencePipelineBuilder<HttpResponseMessage>().AddRetry(new RetryStrategyOptions<HttpResponseMessage>
        {
            MaxRetryAttempts = int.MaxValue,
            ShouldHandle = tried => ValueTask.FromResult(
                tried.Outcome.Result is { StatusCode: HttpStatusCode.TooManyRequests } answer
                && rule.Repeats(tried.AttemptNumber, RateLimitRule.AskedBy(answer))),
            DelayGenerator = tried => ValueTask.FromResult<TimeSpan?>(
                rule.Pause(tried.AttemptNumber, RateLimitRule.AskedBy(tried.Outcome.Result!))),
        }).Build();

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request, CancellationToken cancellationToken) =>
        await _repeats.ExecuteAsync(async stop => await base.SendAsync(request, stop), cancellationToken);
}
