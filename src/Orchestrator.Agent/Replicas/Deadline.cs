using Orchestrator.Engine.Containers;
using Orchestrator.Execution;
using Orchestrator.Local.Health;
using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>Enforces the deadline of a job (`x-orc-deadline`). A job that runs longer is stopped and fails. The node
/// does this itself, so that it also works while no server answers.</summary>
internal sealed class Deadline(TimeProvider time)
{
    private bool _isKept;

    public bool IsPassed { get; private set; }

    /// <summary>
    /// Calls <paramref name="passed"/> if the container runs for longer than the job allows. The first call starts the
    /// timer, and later calls have no effect.
    /// </summary>
    public void Keep(JobSpec? job, IContainer container, Action passed, CancellationToken cancellation)
    {
        if (_isKept || job is not { DeadlineMs: > 0 })
            return;
        _isKept = true;
        var left = TimeSpan.FromMilliseconds(job.DeadlineMs) - time.Since(RunningTime.StartedMs(container, time));
        KeepAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, container, passed, cancellation).Detach();
    }

    /// <summary>Returns the final state of a replica, which is a failure if it was stopped at its deadline.</summary>
    public Observed Judge(Observed final, JobSpec? job)
    {
        if (IsPassed && job is not null && final.State is ReplicaState.Complete or ReplicaState.Failed)
            (final.State, final.Message) = (ReplicaState.Failed, job.OverDeadline());
        return final;
    }

    private async Task KeepAsync(TimeSpan left, IContainer container, Action passed, CancellationToken cancellation)
    {
        try
        {
            await container.Ended.WaitAsync(left, time, cancellation);
        }
        catch (TimeoutException)
        {
            IsPassed = true;
            passed();
        }
        catch (OperationCanceledException)
        {
            // The agent is stopping. The next agent continues to enforce the deadline.
            return;
        }
    }
}
