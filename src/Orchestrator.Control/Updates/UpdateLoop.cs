using System.Collections.Concurrent;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Leading;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Updates;

namespace Orchestrator.Control.Updates;

/// <summary>Follows the tags of services with x-orc-update. It never waits for a registry, but looks again in the next
/// round.</summary>
internal sealed class UpdateLoop(LeaderWork work, ImageLookups lookups)
{
    public const string User = "cluster:update";

    // Registries and standbys have short troubles often, and an update is in no hurry.
    private const long AlertAfterMs = 6 * 3_600_000;

    // A further attempt copies all data of the stack again.
    private const int PausesAfterConflict = 1, PausesAfterTrouble = 60, PausesAfterFailure = 24 * 60;

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<string, Obstacle> _obstacles = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Task> _updates = new(StringComparer.Ordinal);

    private long NowMs => work.Clock.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Returns why a service has not got a digest whose update was due, or null.</summary>
    public string? FindObstacle(Service service, string digest) =>
        _obstacles.GetValueOrDefault(service.Id) is { } known && known.Digest == digest ? known.Text : null;

    public IEnumerable<Finding> Findings(ClusterState state) =>
        from each in _obstacles
        where !each.Value.IsHarmless && NowMs - each.Value.SinceMs > AlertAfterMs
        let service = state.Services.GetValueOrDefault(each.Key)
        where service is not null
        select UpdateFindings.Create(
            service, each.Value.Text, $"correct the cause, which `orc image outdated {service.Stack}` shows, too");

    public async Task RunAsync(CancellationToken stop)
    {
        // Only the nodes can tell which images they have made.
        await work.Sessions.Returned.WaitAsync(stop);
        while (true)
        {
            foreach (var (stack, ended) in _updates.Where(each => each.Value.IsCompleted).ToList())
                if (_updates.Remove(stack))
                    await ended;
            await RunRoundAsync(work.Store.State, stop);
            var pause = lookups.Pause < s_period ? lookups.Pause : Tick.Until(s_period, work.Clock);
            await Task.Delay(pause, work.Clock, stop);
        }
    }

    private async Task RunRoundAsync(ClusterState state, CancellationToken stop)
    {
        var sources = state.Services.Values
            .Where(service => service is { Spec.AutoUpdate: not null, Removing: false, Stopped: false, Run: null })
            .Select(service => new ImageSource(state, service, work.Sessions.Images.Nodes, lookups))
            .Where(source => !source.IsPinned && !source.IsLocal).ToList();
        foreach (var rollback in UpdateGroups.FindRollbacks(state).ToList())
            await work.Proposals.TryProposeAsync([rollback], stop);
        foreach (var gone in _obstacles.Keys.Except(sources.Select(source => source.Service.Id)))
            _obstacles.TryRemove(gone, out _);
        foreach (var stack in sources.GroupBy(source => source.Service.Stack).Where(s => !_updates.ContainsKey(s.Key)))
        {
            var next = stack.Select(source => Decide(state, source)).OfType<Operation>().ToList();
            if (next.FindAll(operation => operation.NoteImage is not null) is [_, ..] notes)
                await work.Proposals.TryProposeAsync(notes, stop);
            if (next.Find(operation => operation.UpdateImage is not null) is { } update)
                _updates[stack.Key] = UpdateAsync(state, update, stop);
        }
    }

    private Operation? Decide(ClusterState state, ImageSource source)
    {
        var service = source.Service;
        var interval = TimeSpan.FromMilliseconds(service.Spec.AutoUpdate.IntervalMs());
        if (source.MustAsk(interval) && source.FindMissingPermit() is { } denied)
            return Hold(service, "", denied);
        if (Peek(source.FindDigestAsync(interval)) is not { } found)
            return null;
        if (found.Value is not { } digest)
            return Hold(service, "", found.Problem);
        var plan = digest == service.Spec.Container.ImageDigest ? null
            : UpdatePlan.Of(state, service, digest, NowMs, lookups.PauseMs);
        if (plan is not { AtMs: > 0 } || FindObstacle(service, digest) is null)
            _obstacles.TryRemove(service.Id, out _);
        if (service.UpdateRecord?.Newest != digest || service.UpdateRecord.Image != service.Spec.Container.Image)
            return Note(service, digest);
        return plan is { IsDue: true } ? Examine(state, source, digest) : null;
    }

    private Operation? Examine(ClusterState state, ImageSource source, string digest)
    {
        var (service, updates) = (source.Service, new List<Operation>());
        var tried = _obstacles.GetValueOrDefault(service.Id) is { RetryMs: > 0 } known ? known : null;
        if (tried?.RetryMs > NowMs)
            return null;
        var peers = UpdateGroups.PeersOf(state, service, isAutomatic: true)
            .Select(peer => new ImageSource(state, peer, work.Sessions.Images.Nodes, lookups));
        foreach (var member in peers.Prepend(source))
        {
            var found = Prepare(state, member, digest, isFirst: member == source);
            if (found.Obstacle is { } reason)
                return Hold(service, digest, member == source ? reason : $"{member.Service.Id} needs it too: {reason}",
                    found.IsHarmless);
            if (found.Update is null)
                return null;
            updates.Add(found.Update);
        }
        if (tried is null)
            _obstacles.TryRemove(service.Id, out _);
        // The publisher may have withdrawn the digest since the last regular question.
        return Peek(source.FindDigestAsync(lookups.Pause + (2 * s_period)))?.Value == digest
            ? UpdateGroups.Join(updates) : null;
    }

    private static Prepared Prepare(ClusterState state, ImageSource source, string digest, bool isFirst)
    {
        var service = source.Service;
        if (source.FindMissingPermit() is { } denied)
            return new Prepared(Obstacle: denied);
        if (Peek(source.ReadAsync(digest, TimeSpan.MaxValue)) is not { } found)
            return new Prepared();
        if (found.Value is not { } next)
            return new Prepared(Obstacle: found.Problem);
        if (next.IsSame && isFirst)
            return new Prepared(Obstacle: "only other platforms have changed", IsHarmless: true);
        if ((next.FindObstacle(state, service) ?? source.FindMissingPermit(next)) is { } obstacle)
            return new Prepared(Obstacle: obstacle);
        return new Prepared(next.Update(state, service, new UpdateImage { IsAutomatic = true, AppliedBy = User }));
    }

    // A rehearsal or a backup takes long, so the other stacks go on meanwhile.
    private async Task UpdateAsync(ClusterState state, Operation operation, CancellationToken stop)
    {
        var (service, digest) = (state.Services[operation.UpdateImage.ServiceId], operation.UpdateImage.Digest);
        var guarded = new GuardedUpdate(work, state, operation);
        try
        {
            if (await ProposeAsync(service, await guarded.PrepareAsync(stop), stop))
                _obstacles.TryRemove(service.Id, out _);
            else
                Hold(service, digest, "its stack has changed meanwhile", isHarmless: true, PausesAfterConflict);
        }
        catch (RpcException e) when (!stop.IsCancellationRequested)
        {
            var hasFailed = guarded.Failure?.Error is not null;
            Hold(service, digest, e.Status.Detail, pauses: hasFailed ? PausesAfterFailure : PausesAfterTrouble);
            // No time mends a digest that has failed, so its alert comes at once.
            if (hasFailed && _obstacles.TryGetValue(service.Id, out var held))
                _obstacles[service.Id] = held with { SinceMs = 0 };
        }
    }

    private async Task<bool> ProposeAsync(Service service, List<Operation> operations, CancellationToken stop)
    {
        var (update, image) = (operations[0].UpdateImage, service.Spec.Container.Image);
        var after = string.Concat(update.Snapshots.Take(1).Select(first => $" after snapshot {first.Name}"));
        var ids = update.Together.Select(peer => peer.ServiceId).Prepend(service.Id).ToList();
        var action = $"update service {string.Join(", ", ids)}{after} to {image}@{update.Digest}";
        var call = new AuditRecord
        {
            AtMs = NowMs, User = User, Method = "Api/UpdateImage", Stack = service.Stack, Action = action,
        };
        var actor = new Actor(Actors.Leader) { Call = call };
        if (await work.Proposals.TryProposeAsync(operations, stop, actor) is not { Refusal: null })
            return false;
        work.Logger.LogInformation("x-orc-update: {Action}", action);
        return true;
    }

    private Operation? Hold(Service service, string digest, string reason, bool isHarmless = false, int pauses = 0)
    {
        var sinceMs = _obstacles.GetValueOrDefault(service.Id) is { IsHarmless: false } old ? old.SinceMs : NowMs;
        var retryMs = pauses > 0 ? NowMs + (pauses * lookups.PauseMs) : 0;
        _obstacles[service.Id] = new Obstacle(digest, reason, sinceMs, isHarmless, retryMs);
        return null;
    }

    private static Operation Note(Service service, string digest) => new Operation
    {
        NoteImage = new NoteImage { ServiceId = service.Id, Image = service.Spec.Container.Image, Digest = digest },
    };

    private static T? Peek<T>(Task<T> answer)
        where T : class => answer.IsCompletedSuccessfully ? answer.Result : null;

    /// <param name="Digest">The digest that the service does not get; empty if the tag could not be looked up.</param>
    private sealed record Obstacle(string Digest, string Text, long SinceMs, bool IsHarmless, long RetryMs);

    /// <summary>The update of one service. It has neither value while the registry has not answered.</summary>
    private sealed record Prepared(Operation? Update = null, string? Obstacle = null, bool IsHarmless = false);
}
