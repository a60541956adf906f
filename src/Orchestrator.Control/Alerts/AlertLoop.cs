using System.Collections.Concurrent;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;

namespace Orchestrator.Control.Alerts;

/// <summary>Looks for problems every few seconds, and tells the channels. It runs on the leader. A message is recorded
/// after it was sent, so it can come twice if the leader fails just then.</summary>
internal sealed class AlertLoop(ReplicatedStore store, Proposals proposals, Func<DataKey> key, ILogger logger)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(3), s_retry = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_ping = TimeSpan.FromSeconds(57);

    private readonly ConcurrentDictionary<string, Sending> _results = [];
    private AlertTracker? _tracker;

    /// <summary>The problems whose causes are there now. Their alerts end later, so that a crash loop is one.
    /// </summary>
    public IReadOnlyList<Alert> Present =>
        _tracker?.Present ?? [.. store.State.Alerts.Alerts.Where(a => a.EndedMs == 0)];

    public IEnumerable<Finding> Findings =>
        from channel in store.State.Alerts.Channels
        where ProblemOf(channel).Length > 0
        select new Finding
        {
            Subject = "alerts", About = channel.Name, Remedy = $"correct it, and run orc alert test {channel.Name}",
            Problem = $"channel {channel.Name} {(HasMissed(channel) ? "gets no messages" : "misses a receiver")}: "
                + ProblemOf(channel),
        };

    public string ProblemOf(AlertChannel channel) => _results.GetValueOrDefault(channel.Name)?.Problem ?? "";

    public void NoteResult(AlertChannel channel, Sending result) => _results[channel.Name] = result;

    public async Task RunAsync(LeaderWork work, Func<IEnumerable<Finding>> find, CancellationToken cancellation) =>
        await Together.RunAsync(cancellation, stop => WatchFindingsAsync(work, find, stop), WatchRoomAsync);

    private async Task WatchRoomAsync(CancellationToken cancellation)
    {
        for (var disk = new FullDiskAlert(); ; await Tick.NextAsync(s_pause, cancellation))
        {
            var (state, nowMs) = (store.State, proposals.NowMs);
            if (disk.Next(store.IsFull, nowMs) is not { } alert || state.Cluster is { IsDrill: true }
                || AlertRules.IsSilenced(alert, state.Alerts, nowMs))
                continue;
            var channels = state.Alerts.Channels.Where(each => each is { Stack: "", Kind: not ChannelKind.Ping });
            await Task.WhenAll(channels.Select(async channel =>
                NoteResult(channel, await SendAsync(channel, Word(channel, [alert], state), cancellation))));
        }
    }

    private async Task WatchFindingsAsync(
        LeaderWork work, Func<IEnumerable<Finding>> find, CancellationToken cancellation)
    {
        var (rounds, sending) = (new AlertRounds(), new Dictionary<AlertChannel, Task>());
        for (_tracker = null; ; _tracker = rounds.Tracker)
        {
            await Tick.NextAsync(s_pause, cancellation);
            var (state, nowMs) = (store.State, proposals.NowMs);
            if (rounds.Next(state, [.. find()], [.. WorkloadChecks.Unserved(state, nowMs)], nowMs) is { } change)
                await CommitAsync(change, work, cancellation);
            // A ping of a drill would also hide that the real cluster has stopped.
            if (state.Cluster is { IsDrill: true })
                continue;
            // Each channel has its own task, so that a dead mail server delays no other one.
            sending = store.State.Alerts.Channels.ToDictionary(channel => channel, channel =>
                sending.GetValueOrDefault(channel) is { IsCompleted: false } busy ? busy
                    : DeliverAsync(channel, work, cancellation));
        }
    }

    private bool HasMissed(AlertChannel channel) => _results.GetValueOrDefault(channel.Name) is { IsSent: false };

    private async Task DeliverAsync(AlertChannel channel, LeaderWork work, CancellationToken cancellation)
    {
        // The end of a silence must not page for an outage that is over.
        var due = AlertRules.DueFor(channel, store.State.Alerts, proposals.NowMs)
            .Where(alert => _tracker?.IsEnding(alert) != true || HasMissed(channel))
            .Take(WebhookFormats.AlertsMost(channel.Format)).ToList();
        if (due.Count == 0 && channel.Kind != ChannelKind.Ping && !HasMissed(channel))
            return;
        // A leader that is cut off must neither repeat what its successor sends, nor claim that the cluster works.
        await store.ReadBarrierAsync(cancellation);
        var (isSent, problem) = await SendAsync(channel, Word(channel, due, store.State), cancellation);
        if (problem is not null && problem != ProblemOf(channel))
            logger.LogWarning("channel {Channel} gets no alerts: {Reason}", channel.Name, problem);
        NoteResult(channel, new Sending(isSent, problem));
        if (isSent && due.Count == 0 && channel.Kind != ChannelKind.Ping)
            return;
        await (!isSent || due.Count == 0 ? Task.Delay(isSent ? s_ping : s_retry, cancellation)
            : CommitAsync(new() { Delivery = AlertRules.DeliveryOf(channel, due) }, work, cancellation));
    }

    // Nobody knows who reads a mailbox or a chat, so a channel has the rights of a viewer.
    private AlertMessage Word(AlertChannel channel, List<Alert> due, ClusterState state)
    {
        var rights = new Rights([new Grant { Stack = channel.Stack, Role = UserRole.Viewer }]);
        var mask = new AnswerMask(state, rights);
        var present = (_tracker?.Present ?? []).Where(alert => rights.Has(Right.View, alert.Finding.Stack));
        return due.Count == 0 ? AlertMessage.Missed(state)
            : AlertMessage.Of(state, due.ConvertAll(mask.Apply), [.. present.Select(mask.Apply)]);
    }

    private async Task<Sending> SendAsync(AlertChannel channel, AlertMessage message, CancellationToken cancellation)
    {
        try
        {
            return await AlertSender.For(channel, store.State, key).TrySendAsync(message, cancellation);
        }
        catch (RpcException locked)
        {
            return new Sending(false, locked.Status.Detail);
        }
    }

    // The change is repeated until it is stored, because a message would otherwise be sent again in each round.
    private async Task CommitAsync(ChangeAlerts alerts, LeaderWork work, CancellationToken cancellation)
    {
        while (true)
            try
            {
                var change = new Change { Term = work.Term, Operations = { new Operation { ChangeAlerts = alerts } } };
                await proposals.ProposeAsync(change, Actors.Leader, cancellation);
                return;
            }
            catch (Exception e) when (e is NoRoomException or OutcomeUnknownException or NotLeaderException)
            {
                await Task.Delay(s_pause, cancellation);
            }
    }
}
