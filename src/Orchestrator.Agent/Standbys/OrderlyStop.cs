using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Agent.Nfs;
using Orchestrator.Agent.Replicas;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Standbys;

/// <summary>Ends the agent so that no request and no write is lost. If only the agent ends, the containers write on, so
/// the cluster must wait for this node. If the machine shuts down, the replicas leave first, and the standbys get the
/// last changes.</summary>
internal sealed class OrderlyStop(
    StandbyNode standby, ReplicaTable replicas, NodeLease lease, Func<PlannedStop, CancellationToken, Task> announce,
    TimeProvider time, ILogger logger)
{
    // The servers get time for an election. The whole stop fits into the time that the unit of systemd allows.
    private const long AnnounceMs = 5000, OrderMs = 3000, QuietMs = 5000, WholeMs = 100_000, PollMs = 100;
    private const long LeaderlessMs = 8000, ReportMs = 300, HandoverMs = 30_000;

    /// <summary>Tells load balancers to avoid this node, and returns the time that they need to notice it.</summary>
    public Func<TimeSpan> LeaveBalancers { private get; init; } = () => TimeSpan.Zero;

    public ServingNode? Serving { private get; init; }

    private IEnumerable<ReplicaRunner> Writers =>
        replicas.All.Where(replica => replica.Assignment.Spec.HasStandby() && replica.MayWrite);

    // The leader may leave a job where it is, and the shutdown would then always take the longest time.
    private IEnumerable<ReplicaRunner> Leaving => replicas.All.Where(replica =>
        !replica.Assignment.Spec.HasStandby() && !replica.Assignment.IsOfJob() && !replica.Observed.State.IsFinal());

    private bool HasLeader => lease.UnansweredMs < LeaderlessMs;

    public async Task RunAsync(Func<Task<bool>> isShuttingDown)
    {
        if (await isShuttingDown())
            await ShutDownAsync(time.NowMs() + WholeMs);
        else if (standby.HasOrders && standby.Owned.Count > 0)
            await TryAnnounceAsync(PlannedStop.StopAgent);
    }

    private async Task ShutDownAsync(long endMs)
    {
        lease.Close();
        var noticed = Task.Delay(LeaveBalancers(), time);
        if (standby.HasOrders && await standby.TryNoteShutdownAsync() is { } problem)
            logger.LogWarning("the shutdown cannot be recorded with the copies of volumes: {Problem}", problem);
        var isAnnounced = (HasLeader || standby.HasOrders) && await TryAnnounceAsync(PlannedStop.StopMachine);
        var isSent = standby.Owned.Count > 0 && await HandOverAsync(isAnnounced, endMs);
        // The routes must be served until then, and they need this agent to follow the replicas that move.
        await noticed;
        if (!isAnnounced)
            return;
        await UntilAsync(() => !Leaving.Any() || !HasLeader, endMs);
        // The leader needs the last ends, or it waits for the leases of these replicas.
        await Task.Delay(TimeSpan.FromMilliseconds(ReportMs), time);
        // A failover loses nothing now, so the service need not wait for this node.
        if (isSent && standby.Owned.Count > 0)
            await TryAnnounceAsync(PlannedStop.StopNone);
    }

    /// <returns>True if the standbys have the last changes.</returns>
    private async Task<bool> HandOverAsync(bool isAnnounced, long endMs)
    {
        // The leader stops the replicas if it can hand their volumes over, and lets their requests finish before.
        await UntilAsync(
            () => !isAnnounced || Writers.All(writer => writer.Assignment.Desired != DesiredState.DesiredRunning),
            time.NowMs() + OrderMs);
        foreach (var writer in Writers.Where(writer => writer.Assignment.Desired == DesiredState.DesiredRunning))
            writer.Fence();
        await UntilAsync(() => !Writers.Any(), endMs);
        if (Serving is not null)
            await EndServingAsync(Serving, isAnnounced, endMs);
        var stoppedMs = time.NowMs();
        await UntilAsync(() => standby.Owned.All(group => group.IsSent(stoppedMs) || IsQuiet(group, stoppedMs)), endMs);
        if (standby.Owned.FirstOrDefault(group => !group.IsSent(stoppedMs)) is { } unsent)
        {
            logger.LogWarning("the standby lacks the last changes of volume {Name}", unsent.Names[0]);
            return false;
        }
        await UntilAsync(() => !isAnnounced || standby.Owned.Count == 0, Math.Min(endMs, time.NowMs() + QuietMs));
        return true;
    }

    // A server ends by itself when the leader has stopped its clients for the handover. Otherwise they wait for the
    // reboot, and their later writes cannot be missing on the standby.
    private async Task EndServingAsync(ServingNode serving, bool isAnnounced, long endMs)
    {
        var names = standby.Owned.SelectMany(group => group.Names).ToList();
        await UntilAsync(
            () => !isAnnounced || !names.Exists(serving.Serves), Math.Min(endMs, time.NowMs() + HandoverMs));
        serving.Close(names);
        await UntilAsync(() => !names.Exists(serving.Serves), endMs);
    }

    private bool IsQuiet(OwnedGroup group, long stoppedMs) =>
        !group.IsAnswering && time.NowMs() - Math.Max(stoppedMs, group.AnsweredMs) > QuietMs;

    private async Task<bool> TryAnnounceAsync(PlannedStop stop)
    {
        using var limit = new TimeLimit(TimeSpan.FromMilliseconds(AnnounceMs), time);
        while (!limit.IsExpired)
            try
            {
                await announce(stop, limit.Token);
                return true;
            }
            catch (Exception e) when (e is RpcException or OperationCanceledException)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(PollMs), time, CancellationToken.None);
            }
        return false;
    }

    private async Task UntilAsync(Func<bool> condition, long endMs)
    {
        while (!condition() && time.NowMs() < endMs)
            await Task.Delay(TimeSpan.FromMilliseconds(PollMs), time);
    }
}
