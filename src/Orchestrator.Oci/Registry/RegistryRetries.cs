using System.Net;
using Orchestrator.Outside;
using Polly;
using Polly.Retry;

namespace Orchestrator.Oci.Registry;

/// <summary>Repeats failed attempts. A rate limit does not use up the attempts that other failures get.</summary>
internal sealed class RegistryRetries
{
    private readonly ResiliencePipeline _pipeline;
    private volatile RegistryException? _lastLimit;

    public RegistryRetries(RegistryOptions options)
    {
        var builder = new ResiliencePipelineBuilder { TimeProvider = options.Time };
        var rule = new RateLimitRule(options.RetryAfterMax) { FirstPause = options.RetryDelay };
        if (options.AttemptsMax > 1 || options.SparesPulls)
            builder.AddRetry(ForRateLimits(rule));
        if (options.AttemptsMax > 1)
            builder.AddRetry(ForFailures(options));
        _pipeline = builder.Build();
    }

    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> attempt, CancellationToken cancellation) =>
        await _pipeline.ExecuteAsync(async stop => await attempt(stop), cancellation);

    /// <summary>The last rate limit that an attempt has waited for, or null.</summary>
    public RegistryException? LastLimit => _lastLimit;

    private RetryStrategyOptions ForRateLimits(RateLimitRule rule) => new RetryStrategyOptions
    {
        MaxRetryAttempts = int.MaxValue,
        ShouldHandle = tried => ValueTask.FromResult(
            tried.Outcome.Exception is RegistryException { Status: HttpStatusCode.TooManyRequests } limit
            && !limit.IsQuotaUsedUp && rule.Repeats(tried.AttemptNumber, limit.RetryAfter)),
        DelayGenerator = tried =>
        {
            var limit = _lastLimit = (RegistryException)tried.Outcome.Exception!;
            return ValueTask.FromResult<TimeSpan?>(rule.Pause(tried.AttemptNumber, limit.RetryAfter));
        },
    };

    private static RetryStrategyOptions ForFailures(RegistryOptions options) => new RetryStrategyOptions
    {
        ShouldHandle = new PredicateBuilder().Handle<RegistryException>(failure => failure.IsTransient
            && failure.Status != HttpStatusCode.TooManyRequests && !(failure.RetryAfter > options.RetryAfterMax)),
        MaxRetryAttempts = options.AttemptsMax - 1,
        Delay = options.RetryDelay,
        BackoffType = DelayBackoffType.Exponential,
        UseJitter = true,
        // With null, the exponential delay from above applies.
        DelayGenerator = failed => ValueTask.FromResult<TimeSpan?>(
            failed.Outcome.Exception is RegistryException { RetryAfter: { Ticks: > 0 } time } ? time : null),
    };
}
