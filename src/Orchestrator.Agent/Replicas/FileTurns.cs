using System.Globalization;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Agent.Replicas;

/// <summary>
/// Delays the start of a replica while an earlier one may write to the same files on this node. The replica waits even
/// if the servers want both to run.
/// </summary>
/// <param name="all">Returns the node's replicas.</param>
/// <param name="time">Measures how long a replica waits.</param>
internal sealed class FileTurns(Func<IReadOnlyList<ReplicaRunner>> all, TimeProvider time)
{
    /// <summary>
    /// The time that a new replica waits for the older one to end. After that, this node stops the older one itself.
    /// Normally the servers stop it earlier, as soon as other nodes send it no more requests.
    /// </summary>
    internal static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();

    /// <summary>Waits until no earlier replica uses the files of <paramref name="next"/>. After that, later replicas of
    /// the same slot, such as "web.1", wait for <paramref name="next"/>.</summary>
    /// <param name="next">The replica that should start.</param>
    /// <param name="report">Receives the reason for the wait.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task TakeAsync(ReplicaRunner next, Action<string> report, CancellationToken cancellationToken)
    {
        var since = time.GetTimestamp();
        var told = "";
        while (Obstacle(next) is { } found)
        {
            var words = Words(found.Before, found.File);
            if (words != told)
                report(told = words);
            // If the servers want both replicas to run, the older one does not end by itself, and the next one would
            // wait for ever. So stop the older one.
            if (time.GetElapsedTime(since) >= Patience && !next.Assignment.ServiceRemoved)
                found.Before.StopForSuccessor();
            await Task.Delay(s_pause, time, cancellationToken);
        }
    }

    /// <summary>Takes the files only if no other replica uses them.</summary>
    public bool TryTake(ReplicaRunner next) => Obstacle(next) is null;

    private (ReplicaRunner Before, string File)? Obstacle(ReplicaRunner next)
    {
        lock (_lock)
        {
            foreach (var other in all())
            {
                // The table changes these two assignments in the opposite order.
                var before = other.Assignment;
                var file = SoleUse.Clash(next.Assignment, before, other.IsForgotten) ?? next.SharedWith(other);
                if (file is not null && other.MayWrite)
                    return (other, file);
            }
            next.Begin();
            return null;
        }
    }

    private static string Words(ReplicaRunner before, string file) => string.Create(CultureInfo.InvariantCulture,
        $"waits until {before.Assignment.Service}.{before.Assignment.Slot} ({before.Id}) has ended on this node: both use {(file.StartsWith('/') ? "" : "volume ")}{file}");
}
