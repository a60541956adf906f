using Grpc.Core;
using Orchestrator.Control.Calls;

namespace Orchestrator.Control.Backups;

/// <summary>Limits the time of work at a place, and turns its failure into a refusal that names the subject.</summary>
internal static class PlaceCalls
{
    /// <summary>The time in which a place must list its files.</summary>
    public static readonly TimeSpan FirstAnswer = TimeSpan.FromSeconds(50);

    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(2);

    /// <summary>The work runs on another thread, because a network file system may block it for ever.</summary>
    /// <exception cref="RpcException">The place has failed, or does not answer.</exception>
    public static async Task<T> RunAsync<T>(
        string subject, Func<CancellationToken, Task<T>> work, CancellationToken cancellation, TimeSpan? limit = null)
    {
        try
        {
            return await Task.Run(() => work(cancellation), cancellation).WaitAsync(limit ?? Silence, cancellation);
        }
        catch (TimeoutException)
        {
            throw Refusals.Precondition($"{subject}: no answer within {(limit ?? Silence).TotalSeconds:0} s");
        }
        catch (Exception e) when (BackupPlaces.IsFailure(e))
        {
            throw new RpcException(new Status(StatusCode.FailedPrecondition, $"{subject}: {e.Message}", e));
        }
    }
}
