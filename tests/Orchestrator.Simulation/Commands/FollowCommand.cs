using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Placement;
using Orchestrator.Simulation.Machines;

namespace Orchestrator.Simulation.Commands;

/// <summary>Takes the steps of <see cref="VolumeFollower"/>. Only runs about data have files to send.</summary>
internal sealed class FollowCommand(VolumeDeparture departure) : VolumeCommand
{
    private const long CopyMs = 700;

    public override string Text => $"(the leader moves {departure.Describe()} from {FromId} to {ToId})";

    private string FromId => departure.From.Id;

    private string ToId => departure.Targets[0].Id;

    public override IEnumerable<Func<bool>> Run(CommandCall call)
    {
        var moves = departure.Volumes
            .Select(name => VolumeMove.Plan(call.State, name, departure.From, departure.Targets[0])).ToList();
        var (early, endMs) = (moves.ConvertAll(move => Read(call, move)), call.Cluster.Time.NowMs + CopyMs);
        yield return () => call.Cluster.Time.NowMs >= endMs;
        if (!VolumeDepartures.IsDue(call.State, departure))
            throw CommandCall.Refusal("its cause has changed");
        var holds = moves.ConvertAll(move => call.Hold(move.Volume.Name, FromId));
        yield return () => holds.ConvertAll(isUnused => isUnused()).TrueForAll(isUnused => isUnused);
        if (moves.Exists(move => call.Reach(FromId).Uses(move.Volume.Name)
            || VolumeLookup.Copy(call.State, move.Volume.Name, FromId).Copy.Arrival != move.Copy.Arrival))
            throw CommandCall.Refusal($"the files on {FromId} are used or replaced");
        var sent = call.Cluster.Rules.SendsLastChanges ? moves.ConvertAll(move => Read(call, move)) : early;
        var releases = moves.Zip(sent, (move, records) => new ReleaseVolume
        {
            Name = move.Volume.Name, NodeId = FromId, MovedTo = ToId, Arrival = call.Send(ToId, records),
        }).ToList();
        yield return call.Propose(releases.ConvertAll(release => new Operation { ReleaseVolume = release }));
        foreach (var release in releases.Where(_ => call.Cluster.KeepsData))
            call.TryReach(ToId)?.Pool.TrySettle(release.Name, release.Arrival);
        foreach (var name in departure.Volumes.Where(name => !name.StartsWith('/')))
            yield return call.RemoveOld(name, FromId);
    }

    private List<DataRecord> Read(CommandCall call, VolumeMove move) => !call.Cluster.KeepsData ? []
        : call.Reach(FromId).Pool is var pool && pool.TrySettle(move.Volume.Name, move.Copy.Arrival)
            ? [.. pool.Files[move.Volume.Name].Records] : throw CommandCall.Refusal($"{FromId} lacks the files");
}
