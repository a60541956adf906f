using System.Collections.Concurrent;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Placement;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Volumes;

/// <summary>Moves the volumes that must follow their services. Each node sends one group at a time, and each stack has
/// one move at a time.</summary>
internal sealed class VolumeFollower(LeaderWork work)
{
    private const int FailureLength = 500;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    // A move that fails at its end has stopped its service, so it must not be repeated often.
    private static readonly TimeSpan FirstBackOff = TimeSpan.FromSeconds(5), LongestBackOff = TimeSpan.FromMinutes(30);

    private readonly VolumeProposals _changes = new VolumeProposals(work.Settings.Proposals, work, Actors.Leader);
    private readonly ConcurrentDictionary<VolumeDeparture, Task> _running = [];
    private readonly ConcurrentDictionary<(string NodeId, string Volume), Failure> _failures = [];

    public DrainNews News { get; } = new DrainNews();

    private ClusterState State => work.Store.State;

    public async Task RunAsync(CancellationToken cancellation)
    {
        await work.Sessions.Returned.WaitAsync(cancellation);
        while (true)
        {
            // A move that has ended must not be judged by a state from before its end.
            foreach (var (departure, move) in _running.Where(each => each.Value.IsCompleted))
                if (_running.TryRemove(departure, out _))
                    await move;
            var state = State;
            var all = VolumeDepartures.Of(state);
            foreach (var next in all.Where(each => HasTurn(each) && VolumeDepartures.MayBegin(state, each, all)))
                _running[next] = MoveAsync(next, cancellation);
            await ForgetAsync(state, all);
            if (all.Count + _running.Count == 0)
                await work.Store.WaitForRevisionAfterAsync(state.Revision, cancellation);
            await Task.Delay(Pause, work.Clock, cancellation);
        }
    }

    public bool IsMovingFrom(string nodeId) =>
        _running.Any(each => each.Key.From.Id == nodeId && !each.Value.IsCompleted);

    public string? FindFailure(VolumeDeparture departure) => _failures.GetValueOrDefault(KeyOf(departure))?.Text;

    /// <summary>Ends the back-offs of a node, because a person has asked again.</summary>
    public void Retry(string nodeId)
    {
        foreach (var key in _failures.Keys.Where(key => key.NodeId == nodeId))
            _failures.TryRemove(key, out _);
    }

    private static (string NodeId, string Volume) KeyOf(VolumeDeparture departure) =>
        (departure.From.Id, departure.Volumes[0]);

    // Other targets or another version of a service may be the cure.
    private static string CircumstancesOf(VolumeDeparture departure) => string.Join(
        ' ', departure.Targets.Select(node => node.Id).Order(StringComparer.Ordinal)
            .Concat(departure.Services.Select(service => FormattableString.Invariant($"{service.Version}"))));

    private bool HasTurn(VolumeDeparture departure) =>
        !_running.Keys.Any(other => other.From.Id == departure.From.Id
            || other.Services.IntersectBy(departure.Services.Select(s => s.Stack), s => s.Stack).Any())
        && (_failures.GetValueOrDefault(KeyOf(departure)) is not { } last
            || work.Clock.GetElapsedTime(last.At) >= last.BackOff || last.Circumstances != CircumstancesOf(departure));

    private async Task MoveAsync(VolumeDeparture departure, CancellationToken cancellation)
    {
        try
        {
            var rooms = await new VolumeRooms(work).AskAsync(departure.Questions, cancellation);
            var (to, _, obstacle) = departure.Choose(rooms);
            await SendAsync(departure, to ?? throw Refusals.Precondition(obstacle!), cancellation);
        }
        catch (RpcException e) when (!cancellation.IsCancellationRequested)
        {
            var text = ShortText.Line(e.Status.Detail, FailureLength);
            var backOff = _failures.GetValueOrDefault(KeyOf(departure))?.BackOff * 2 ?? FirstBackOff;
            _failures[KeyOf(departure)] = new Failure(
                text, CircumstancesOf(departure), work.Clock.GetTimestamp(),
                backOff < LongestBackOff ? backOff : LongestBackOff);
            work.Logger.LogWarning("{Problem}", departure.DescribeStay(text));
            await NoteAsync(departure.Volumes[0], departure.From.Id, text);
        }
    }

    private async Task SendAsync(VolumeDeparture departure, Node to, CancellationToken cancellation)
    {
        var moves = departure.Volumes.Select(name =>
            (Move: VolumeMove.Plan(State, name, departure.From, to), Progress: News.ProgressOf(departure.From, name)))
            .ToList();
        if (departure.Failure is not null)
            await NoteAsync(departure.Volumes[0], departure.From.Id, "");
        var mover = new VolumeMover(work, _changes) { IsWanted = () => VolumeDepartures.IsDue(State, departure) };
        var moved = await mover.RunAsync(moves, stops: true, cancellation);
        foreach (var ((_, progress), (sum, warning)) in moves.Zip(moved))
            await progress.EndAsync($"is on {to.Hostname}", sum, warning, cancellation);
        work.Logger.LogInformation(
            "moved {Volumes} from {From} to {To}", departure.Describe(), departure.From.Hostname, to.Hostname);
    }

    private async Task ForgetAsync(ClusterState state, IReadOnlyList<VolumeDeparture> all)
    {
        var keys = all.Select(KeyOf).ToHashSet();
        foreach (var key in _failures.Keys.Where(key => !keys.Contains(key)))
            _failures.TryRemove(key, out _);
        News.Forget(nodeId => state.Nodes.GetValueOrDefault(nodeId)?.MovesVolumes != true);
        foreach (var volume in state.Volumes.Values)
            foreach (var copy in volume.Copies.Where(copy => copy.MoveFailure.Length > 0))
                if (!keys.Contains((copy.NodeId, volume.Name)))
                    await NoteAsync(volume.Name, copy.NodeId, "");
    }

    private Task NoteAsync(string volume, string nodeId, string failure) => _changes.ProposeAsync(new Operation
    {
        NoteMoveFailure = new NoteMoveFailure { Name = volume, NodeId = nodeId, Failure = failure },
    });

    private sealed record Failure(string Text, string Circumstances, long At, TimeSpan BackOff);
}
