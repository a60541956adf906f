using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Placement;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;

namespace Orchestrator.Control.Volumes;

/// <summary>Moves the data of all services away from a node, one group of volumes after the other.</summary>
internal sealed class VolumeEvacuation(
    ReplicatedStore store, Proposals proposals, Leader leader, VolumeTransfers transfers)
{
    private static readonly TimeSpan ReturnTimeout = StackJudge.UsualLimit;

    public async Task RunAsync(
        MoveVolumesAwayRequest request, IServerStreamWriter<VolumeProgress> responses, Caller caller,
        CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        await store.ReadBarrierAsync(stop.Token);
        var from = Lookup.Node(store.State, request.Node);
        var avoided = request.Avoided.Select(name => Lookup.Node(store.State, name).Id).ToHashSet();
        var changes = new VolumeProposals(proposals, work, caller.Actor);
        // Each group is planned anew, because the one before has taken room.
        while (Plan(from, avoided, caller) is [{ To: { } to } next, ..])
        {
            var consent = new Consent(request.Accept, request.Asks);
            await transfers.CheckAsync(next.Volumes, from, to, consent, responses, stop.Token);
            var serving = next.ServiceIds.ToDictionary(id => id, CountServing);
            var moves = next.Volumes.Select(name => VolumeMove.Plan(store.State, name, from, to)).ToList();
            await MoveAsync(moves, work, changes, responses, stop.Token);
            await AwaitReturnAsync(serving, to, stop.Token);
        }
    }

    // All obstacles are found before the first service stops.
    private List<VolumeDeparture> Plan(Node from, HashSet<string> avoided, Caller caller)
    {
        var departures = VolumeDeparture.From(store.State, from, avoided);
        if (departures.Exists(departure => departure.Volumes.Any(DataPaths.IsPath)))
            caller.Need(Right.Own, "");
        foreach (var departure in departures)
        {
            if (departure.FindObstacle(from) is { } obstacle)
                throw Refusals.Precondition(obstacle);
            foreach (var volume in departure.Volumes)
                VolumeMove.Plan(store.State, volume, from, departure.To!);
        }
        return departures;
    }

    private static async Task MoveAsync(
        List<VolumeMove> moves, LeaderWork work, VolumeProposals changes, IServerStreamWriter<VolumeProgress> responses,
        CancellationToken cancellation)
    {
        using var turn = new SemaphoreSlim(1);
        var shown = moves.ConvertAll(
            move => (Move: move, Progress: new TransferProgress(new NamedProgress(responses, turn, move.Volume.Name))));
        var moved = await new VolumeMover(work, changes).RunAsync(shown, stops: true, cancellation);
        foreach (var ((move, progress), (sum, warning)) in shown.Zip(moved))
            await progress.EndAsync($"is on {move.To.Hostname}", sum, warning, cancellation);
    }

    // The next group may be another member of the same database, which must not stop before this one is back.
    private async Task AwaitReturnAsync(Dictionary<string, int> serving, Node to, CancellationToken cancellation)
    {
        var began = TimeProvider.System.GetTimestamp();
        for (var revision = store.State.Revision; FindMissing(serving) is { } id; revision = store.State.Revision)
        {
            var left = ReturnTimeout - TimeProvider.System.GetElapsedTime(began);
            if (left <= TimeSpan.Zero)
                throw Refusals.Precondition(
                    $"{id} has its data on {to.Hostname}, but does not serve again; `orc ps {id.Split('/')[0]}` says "
                    + "why, and the same command goes on afterwards");
            await store.WaitForChangeAsync(revision, left, cancellation);
        }
    }

    private string? FindMissing(Dictionary<string, int> serving) => serving.Keys.FirstOrDefault(id =>
        store.State.Services.GetValueOrDefault(id) is { Removing: false, Stopped: false } service
        && service.Spec.Job is null && !service.IsAsleep()
        && CountServing(id) < Math.Min(serving[id], service.Spec.Replicas));

    private int CountServing(string id) => store.State.ReplicasOf(id).All.Count(replica => replica.IsServing());
}
