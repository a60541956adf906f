using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>
/// Pulls images for replicas that will be placed on this node, while their predecessors still run. Each pull is tried
/// once, because the cluster decides about further attempts.
/// </summary>
/// <param name="pull">Pulls an image unless the machine has it.</param>
/// <param name="reports">Receives the result of each pull.</param>
/// <param name="time">Measures how long a pull continues after the servers no longer request it.</param>
/// <param name="logger">Receives failures.</param>
/// <param name="stopping">Cancelled when the agent stops.</param>
internal sealed class ImagePulls(
    Func<ImagePull, CancellationToken, Task> pull, ObservedReports reports, TimeProvider time, ILogger logger,
    CancellationToken stopping)
{
    // Continue a download for this time after the servers no longer request it. They often end the request because they
    // now place the replica here, and it then uses the download.
    private static readonly TimeSpan s_handover = TimeSpan.FromSeconds(10);

    private readonly Dictionary<ImagePull, Work> _pulls = [];

    public AwaitedImages Awaited { get; } = new(time);

    /// <summary>Starts the pulls that the assignments request, and cancels those that they no longer request. This
    /// method is not thread-safe.</summary>
    public void Apply(Assignments assignments)
    {
        Awaited.Apply(assignments);
        if (!assignments.PullsSet)
            return;
        foreach (var (asked, work) in _pulls.Where(p => !assignments.Pulls.Contains(p.Key)).ToList())
        {
            _pulls.Remove(asked);
            work.Unwanted.Restart(s_handover);
        }
        foreach (var asked in assignments.Pulls)
            if (!_pulls.TryGetValue(asked, out var known))
                Begin(asked);
            // The pull has ended already. Report its result again, because the server of a new session may not know it.
            else if (assignments.Whole && known.Result is { } result)
                reports.Put(result);
    }

    private void Begin(ImagePull asked)
    {
        var work = _pulls[asked] = new(time);
        PullAsync(asked, work).Detach();
    }

    private async Task PullAsync(ImagePull asked, Work work)
    {
        // Return to the caller at once, because it applies assignments and must not wait for a pull.
        await Task.Yield();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(stopping, work.Unwanted.Token);
        var result = new PulledImage { ReplicaId = asked.ReplicaId, Revision = asked.Revision };
        try
        {
            await pull(asked, stop.Token);
        }
#pragma warning disable CA1031 // Any failure is reported as the result of the pull.
        catch (Exception e)
#pragma warning restore CA1031
        {
            if (stop.IsCancellationRequested)
                return;
            logger.LogWarning("image {Image} cannot be pulled for replica {Id}: {Message}", asked.Image, asked.ReplicaId, e.Message);
            result.Error = ShortText.Of(e.Message.Length > 0 ? e.Message : e.GetType().Name);
        }
        work.Result = result;
        reports.Put(result);
    }

    /// <summary>An image pull that the servers have requested, with its result.</summary>
    private sealed class Work(TimeProvider time)
    {
        private volatile PulledImage? _result;

        // Cancels the pull when the servers no longer request it. Do not dispose this object, because the pull may
        // still use its token. It holds nothing that must be released, because its timer ends by itself.
        public TimeLimit Unwanted { get; } = new TimeLimit(Timeout.InfiniteTimeSpan, time);

        /// <summary>The result, or null while the pull runs.</summary>
        public PulledImage? Result { get => _result; set => _result = value; }
    }
}
