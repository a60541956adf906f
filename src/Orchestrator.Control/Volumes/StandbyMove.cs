using System.Diagnostics;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Volumes;

/// <summary>Moves volumes that have a standby. The target becomes their standby, and the leader hands them over.
/// </summary>
internal sealed class StandbyMove(
    ReplicatedStore store, VolumeProposals changes, Func<StandbyFacts> facts, TransferProgress progress)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(100), s_trouble = TimeSpan.FromSeconds(20);

    /// <returns>False if the owner can make no snapshots, so that it must send its files in the usual way.</returns>
    public async Task<bool> TryAsync(MoveVolumeRequest request, Node to, Caller caller, CancellationToken cancellation)
    {
        if (StandbyGroups.Find(store.State, VolumeLookup.NameOf(store.State, request.Name)) is not { } group
            || facts().ProblemOn(group.OwnerId, group) is not null)
            return false;
        VolumeLookup.CheckRight(caller, Right.Operate, group);
        await RunAsync(group, to, request.Stop, cancellation);
        return true;
    }

    private async Task RunAsync(StandbyGroup group, Node to, bool stop, CancellationToken cancellation)
    {
        var name = group.Volumes[0].Name;
        if (Obstacle(group, to, stop) is { } obstacle)
            throw Refusals.Precondition($"volume {group.Names} cannot be moved: {obstacle}");
        await AssignAsync(group, to.Id, moves: true);
        try
        {
            await AwaitHandoverAsync(name, to, cancellation);
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException)
        {
            if (StandbyGroups.Find(store.State, name) is { Record.Moves: true } left && left.Record.NodeId == to.Id)
                await AssignAsync(left, group.Record.NodeId, moves: false);
            throw;
        }
        var others = group.Volumes.Count > 1 ? $", like all of {group.Names}" : "";
        await progress.EndAsync($"is on {to.Hostname}{others}", new(), "", cancellation);
    }

    private string? Obstacle(StandbyGroup group, Node to, bool stop) =>
        !group.IsOwnerReady ? $"{group.OwnerName} is down; see `orc volume failover {group.Volumes[0].Name}`"
        : group.Held.Length > 0 ? $"it {group.Held}"
        : !stop && group.Users.FirstOrDefault() is { } user
            ? $"{StableIdentity.NameOf(user)} uses it; add --stop to stop its replicas for the last changes"
        : StandbyPlaces.Obstacle(group, facts(), to) ?? StandbyPlaces.Tie(group);

    private Task AssignAsync(StandbyGroup group, string nodeId, bool moves) => changes.ProposeAsync(
        group.Change(new() { Assign = new() { Policy = group.Policy, NodeId = nodeId, Moves = moves } }));

    private async Task AwaitHandoverAsync(string name, Node to, CancellationToken cancellation)
    {
        var (told, troubled) = ("", new Stopwatch());
        while (VolumeLookup.Group(store.State, name) is var group && group.OwnerId != to.Id)
        {
            var problem = facts().ProblemOn(to.Id, group);
            if (problem is null)
                troubled.Restart();
            troubled.Start();
            if (!group.Record.Moves || !group.IsOwnerReady || troubled.Elapsed > s_trouble)
                throw Refusals.Precondition($"volume {name} stays on {group.OwnerName}: "
                    + (problem ?? Obstacle(group, to, true) ?? "the last changes did not arrive in time"));
            var step = group.Held.Length > 0 ? "copies the last changes" : $"copies to {to.Hostname}";
            if (step != told)
                await progress.BeginAsync(told = step, cancellation);
            await Task.Delay(s_pause, cancellation);
        }
    }
}
