using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Replicas;

/// <summary>Runs the hooks of one replica in their order. The first failure ends a list.</summary>
internal sealed class ReplicaHooks(IReplicaMachine machine, TimeProvider time)
{
    private static readonly TimeSpan s_postStart = TimeSpan.FromMinutes(10);

    private bool _hasBegunStop;

    /// <summary>The reason why a hook of post_start has failed, so that the replica must end.</summary>
    public string? StartFailure { get; private set; }

    public string? StopFailure { get; private set; }

    /// <param name="replica">A replica whose container has just started.</param>
    /// <param name="isOver">Returns whether the container has ended by itself, which ends its hooks, too.</param>
    /// <param name="cancellation">Kills the hook.</param>
    public async Task AfterStartAsync(Assignment replica, Func<Task<bool>> isOver, CancellationToken cancellation)
    {
        var hooks = Hooks.Named("post_start", replica.Spec.Container.PostStart);
        if (await RunAsync(replica, hooks, s_postStart, cancellation) is { } failure && !await isOver())
            StartFailure = failure;
    }

    /// <param name="replica">A replica whose container still runs.</param>
    /// <param name="isFenced">True if the lease ends after the grace period, so that both must fit into it.</param>
    /// <param name="cancellation">Kills the hook.</param>
    /// <returns>The time that the program has after its stop signal.</returns>
    public async Task<TimeSpan> BeforeStopAsync(Assignment replica, bool isFenced, CancellationToken cancellation)
    {
        var (grace, began) = (ContainerSetup.Grace(replica.Spec.Container), time.GetTimestamp());
        if (replica.Ending is { HasStopMs: true } ending && !isFenced)
            grace = TimeSpan.FromMilliseconds(ending.StopMs);
        if (_hasBegunStop || replica.Spec.Container.PreStop.Count == 0)
            return grace;
        _hasBegunStop = true;
        var hooks = Hooks.Named("pre_stop", replica.Spec.Container.PreStop);
        StopFailure = await RunAsync(replica, hooks, isFenced ? grace / 2 : grace, cancellation);
        return isFenced ? TimeSpan.FromTicks(Math.Max(0, (grace - time.GetElapsedTime(began)).Ticks)) : grace;
    }

    /// <summary>Adds the failure of a hook to the final state of a replica.</summary>
    public Observed Judge(Observed final, ReplicaGoal goal)
    {
        if (StartFailure is not null && goal == ReplicaGoal.Run)
            (final.State, final.Message) = (ReplicaState.Failed, StartFailure);
        else if (StopFailure is not null && final.Message.Length == 0)
            final.Message = StopFailure;
        return final;
    }

    private async Task<string?> RunAsync(
        Assignment replica, IEnumerable<(string Name, Hook Hook)> hooks, TimeSpan limit, CancellationToken cancellation)
    {
        using var timer = new TimeLimit(limit, time, cancellation);
        foreach (var (name, hook) in hooks)
        {
            string? failure;
            try
            {
                failure = await machine.RunHookAsync(replica.ReplicaId, hook, timer.Token);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                failure = $"did not end within {Amount.Time((long)limit.TotalMilliseconds)}";
            }
            if (failure is null)
                continue;
            machine.Logger.LogWarning("replica {Id}: {Hook} {Failure}", replica.ReplicaId, name, failure);
            return $"{name} {failure}";
        }
        return null;
    }
}
