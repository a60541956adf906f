using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Control.Volumes;

/// <summary>Moves volumes to another node together, and sets their old files aside.</summary>
internal sealed class VolumeMover(LeaderWork work, VolumeProposals changes)
{
    private readonly VolumeStreams _streams = new VolumeStreams(work.Streams);

    /// <inheritdoc cref="VolumeSwitch.IsWanted"/>
    public Func<bool> IsWanted { private get; init; } = () => true;

    private ClusterState State => work.Store.State;

    /// <param name="moves">Volumes with different progresses travel at the same time.</param>
    /// <returns>The sum of each volume, and the warnings for its user.</returns>
    public async Task<List<(VolumeSum Sum, string Warning)>> RunAsync(
        IReadOnlyList<(VolumeMove Move, TransferProgress Progress)> moves, bool stops, CancellationToken cancellation)
    {
        foreach (var (move, _) in moves)
            move.CheckSource(State);
        foreach (var (move, _) in moves.Where(each => each.Move.Volume.On(each.Move.To.Id) is { LeftBehind: false }))
            if (await RemoveOldAsync(move.Volume.Name, move.To) is { Length: > 0 } left)
                throw Refusals.Precondition(left);
        var all = new VolumeSwitch(work, changes)
        {
            IsParallel = moves.DistinctBy(each => each.Progress).Count() == moves.Count, IsWanted = IsWanted,
        };
        var sums = await all.RunAsync(
            [.. moves.Select(each => ToIncoming(each.Move, each.Progress))], stops, cancellation);
        var results = new List<(VolumeSum, string)>();
        foreach (var ((move, _), sum) in moves.Zip(sums))
        {
            var left = await RemoveOldAsync(move.Volume.Name, move.From);
            var warnings = MoveWarnings.Of(State, move.Volume.Name, move.To).Append(left).Except([""]);
            results.Add((sum, string.Join("; ", warnings)));
        }
        return results;
    }

    private IncomingVolume ToIncoming(VolumeMove move, TransferProgress progress)
    {
        var (volume, copy, from, to) = move;
        async Task<VolumeSum> SendAsync(SwitchPart part, CancellationToken cancellation)
        {
            await progress.BeginAsync($"copies from {from.Hostname} to {to.Hostname}", cancellation);
            var nodes = new NodeToNode(_streams, from, to, progress)
            {
                Replaces = PathTransfers.Replaces(State, volume.Name, to),
            };
            return await nodes.FollowAsync(State, volume, copy, part, cancellation);
        }
        return new IncomingVolume(new RestorePlace(volume.Name, to, from), SendAsync)
        {
            Reason = $"is being moved to {to.Hostname}",
        };
    }

    /// <returns>The reason why the old files still exist, or an empty text if they were removed.</returns>
    private async Task<string> RemoveOldAsync(string volume, Node from)
    {
        if (DataPaths.IsPath(volume))
            return $"the old files stay in {volume} on {from.Hostname}, where no replica gets them; delete them, and "
                + $"run `orc volume rm --node {from.Hostname} {volume}`";
        var removal = new VolumeCall { Name = volume, Verb = VolumeVerb.VolumeRemove, KeepsFiles = true };
        if ((DataRules.WhyNotDelete(State, State.Volumes[volume], from.Id)?.Problem
            ?? await _streams.TryAskAsync(from, removal)) is { } problem)
            return $"the old files are still on {from.Hostname} ({problem}); remove them with `orc volume rm --node "
                + $"{from.Hostname} {volume}`";
        await changes.ProposeAsync(
            new Operation { ForgetVolume = new ForgetVolume { Name = volume, NodeId = from.Id } });
        return "";
    }
}
