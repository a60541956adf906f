using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Status;

namespace Orchestrator.Control.Volumes;

/// <summary>Lets a caller watch the data leave a drained node, until its services serve again.</summary>
internal sealed class VolumeEvacuation(ReplicatedStore store, Leader leader)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100), ReturnTimeout = StackJudge.UsualLimit;

    public async Task RunAsync(
        MoveVolumesAwayRequest request, IServerStreamWriter<VolumeProgress> responses, Caller caller,
        CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        await store.ReadBarrierAsync(stop.Token);
        var (follower, nodeId) = (work.Get<VolumeFollower>(), Lookup.Node(store.State, request.Node).Id);
        var (told, moved) = (new Dictionary<string, VolumeProgress>(), new Dictionary<string, Service>());
        follower.Retry(nodeId);
        for (var movedAt = work.Clock.GetTimestamp(); ; await Task.Delay(Pause, work.Clock, stop.Token))
        {
            var isMoving = follower.IsMovingFrom(nodeId);
            movedAt = isMoving ? work.Clock.GetTimestamp() : movedAt;
            var isOver = IsOver(follower, nodeId, moved, work.Clock.GetElapsedTime(movedAt) > ReturnTimeout);
            foreach (var now in follower.News.Of(nodeId).Where(now => !now.Equals(told.GetValueOrDefault(now.Volume))))
                await responses.WriteAsync(told[now.Volume] = now, stop.Token);
            if (isOver && !isMoving && !follower.IsMovingFrom(nodeId))
                return;
        }
    }

    /// <param name="moved">Collects the services whose data has had to leave.</param>
    private bool IsOver(VolumeFollower follower, string nodeId, Dictionary<string, Service> moved, bool isLate)
    {
        var state = store.State;
        var (node, all) = (Lookup.Node(state, nodeId), VolumeDepartures.Of(state));
        var own = all.Where(departure => departure.From.Id == nodeId).ToList();
        if (moved.Count > 0 && !node.Answers())
            throw Refusals.Precondition($"node {node.Hostname} does not answer; its data moves when it is back");
        foreach (var service in own.SelectMany(departure => departure.Services))
            moved[service.Id] = service;
        foreach (var departure in own)
            if ((departure.Obstacle ?? follower.FindFailure(departure)) is { } reason)
                throw Refusals.Precondition(
                    $"{departure.DescribeStay(reason)}; its services run on there, and the cluster tries again until "
                    + $"`orc node activate {node.Hostname}`");
        var arriving = VolumeDepartures.FindArriving(state, moved.Values, all);
        return arriving is not null && isLate
            ? throw Refusals.Precondition(
                $"{arriving.ServiceId} has its data on another node, but does not serve again; `orc ps "
                + $"{arriving.Stack}` says why, and the drain goes on afterwards")
            : own.Count == 0 && arriving is null;
    }
}
