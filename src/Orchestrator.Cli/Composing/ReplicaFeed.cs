using System.Runtime.CompilerServices;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Composing;

/// <summary>Lists a stack's replicas again and again. Unlike a watch, it includes those that were replaced.</summary>
internal static class ReplicaFeed
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    public static async Task<IReadOnlyList<Replica>> ListAsync(Session session, string stack, CancellationToken stop) =>
        (await session.Api.ListReplicasAsync(new ListReplicasRequest { Stack = stack, All = true }, null, null, stop))
            .Replicas;

    public static async IAsyncEnumerable<IReadOnlyList<Replica>> FollowAsync(
        Session session, string stack, [EnumeratorCancellation] CancellationToken stop)
    {
        while (true)
        {
            if (await TryListAsync(session, stack, stop) is { } replicas)
                yield return replicas;
            await Task.Delay(Pause, session.Time, stop);
        }
    }

    /// <summary>Returns 1 for a replica that has failed without an exit code, such as one that could not start.
    /// </summary>
    public static int ExitCodeOf(Replica replica) => replica.Observed?.ExitCode is > 0 and var code ? code
        : replica.State() is ReplicaState.Complete or ReplicaState.Shutdown ? ExitCode.Done : ExitCode.Failed;

    private static async Task<IReadOnlyList<Replica>?> TryListAsync(
        Session session, string stack, CancellationToken stop)
    {
        try
        {
            return await ListAsync(session, stack, stop);
        }
        catch (RpcException e) when (ServerChannel.IsServersFault(e) && !stop.IsCancellationRequested)
        {
            session.WarnOnce("no server can be reached; the command goes on when one answers again");
            session.MoveOn();
            return null;
        }
    }
}
