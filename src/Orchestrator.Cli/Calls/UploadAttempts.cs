using Grpc.Core;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Calls;

/// <summary>Repeats a call that sends files when its connection breaks. The cluster keeps what has arrived.</summary>
internal static class UploadAttempts
{
    private const int Most = 6;

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(2);

    /// <param name="attempt">Gets true if an earlier attempt has broken off.</param>
    public static async Task<T> RunAsync<T>(
        Session session, Func<bool, Task<T>> attempt, CancellationToken cancellation)
    {
        for (var number = 1; ; number++)
        {
            try
            {
                return await attempt(number > 1);
            }
            catch (RpcException e) when (
                number < Most && ServerChannel.IsServersFault(e) && !cancellation.IsCancellationRequested)
            {
                session.Warn([$"{CallFailures.Describe(e)}; trying again"]);
                session.MoveOn();
            }
            await Task.Delay(s_pause, cancellation);
        }
    }
}
