using Orchestrator.Execution;
using Orchestrator.Outside;

namespace Orchestrator.Control.S3;

/// <summary>Limits the time without progress. A whole request has no limit, because a line may be slow.</summary>
internal sealed class S3Silence(S3Server server, TimeSpan length)
{
    /// <exception cref="S3TransientException">The connection has failed, or was silent for too long.</exception>
    public async Task<T> GuardAsync<T>(Func<TimeLimit, Task<T>> work, CancellationToken cancellation)
    {
        using var limit = new TimeLimit(length, cancellation);
        try
        {
            return await work(limit);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new S3TransientException(
                $"the S3 server {server} does not answer within {limit}", hasAnswered: false);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            throw new S3TransientException(OutsideReason.Of(e), hasAnswered: false);
        }
    }

    public Task<int> ReadAsync(Stream body, Memory<byte> buffer, CancellationToken cancellation) =>
        GuardAsync(limit => body.ReadAsync(buffer, limit.Token).AsTask(), cancellation);
}
