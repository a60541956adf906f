using Google.Protobuf.Collections;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.History;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.History;

/// <summary>Answers the questions of users about metrics, events and logs.</summary>
internal sealed class HistoryQueries(
    ReplicatedStore store, HistoryServers servers, HistoryRecorder recorder, NodeRelay relay, TimeProvider time)
{
    private const int PointsMost = 2000, UsualEvents = 200, EventsMost = 1000, TextMost = 1000, MaxStatuses = 20;
    private const long HourMs = 3_600_000, NanosecondsPerMs = 1_000_000, LatestMs = long.MaxValue / 2_000_000;

    public Task<MetricSeries> ReadMetricsAsync(ReadMetricsRequest request, Caller caller, CancellationToken _)
    {
        CheckTimes(request.SinceMs, request.UntilMs);
        if (request.Subject.Split(':') is not ["node" or "service" or "replica" or "route", _, ..])
            throw Refusals.Invalid($"subject is '{request.Subject}'; it must be like node:NAME or service:STACK/NAME");
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        var untilMs = request.UntilMs == 0 ? nowMs : Math.Min(request.UntilMs, nowMs);
        var sinceMs = request.SinceMs == 0 ? untilMs - HourMs : request.SinceMs;
        var tier = request.StepMs == 0 ? HistoryTier.For(nowMs - sinceMs)
            : HistoryTier.All.FirstOrDefault(known => known.StepMs == request.StepMs)
                ?? throw Refusals.Invalid($"stepMs is {request.StepMs}; it must be 0, 15000, 120000 or 1200000");
        sinceMs = Math.Max(sinceMs, untilMs - PointsMost * tier.StepMs);
        sinceMs = Math.Max(sinceMs, FirstShownMs(caller, Subjects.StackOf(request.Subject)));
        return servers.ReadAsync(new(request) { SinceMs = sinceMs, UntilMs = untilMs, StepMs = tier.StepMs });
    }

    public Task<HistoryBatch> ListUsageAsync(Nothing _, Caller caller, CancellationToken __) =>
        Task.FromResult(new HistoryBatch
        {
            AtMs = recorder.Newest.AtMs,
            Usage = { recorder.Newest.Usage.Where(u => caller.Rights.Has(Right.View, Subjects.StackOf(u.Subject))) },
        });

    public async Task<ClusterEvents> ListEventsAsync(ListEventsRequest request, Caller caller, CancellationToken _)
    {
        Restrict(request.Stacks, caller, Right.View);
        request.Limit = LimitOf(request.Limit, UsualEvents, EventsMost);
        request.UntilMs = request.UntilMs == 0 ? LatestMs : request.UntilMs;
        var all = await servers.ListAsync(request);
        return new ClusterEvents
        {
            Events = { all.Events.Where(happened => happened.AtMs >= FirstShownMs(caller, happened.Stack)) },
            Warnings = { all.Warnings },
        };
    }

    public async Task<RolloutReport> ReadRolloutAsync(
        ReadRolloutRequest request, Caller caller, CancellationToken cancellation)
    {
        var state = await store.ReadAsync(caller, cancellation);
        return RolloutReports.Of(state, Lookup.Service(state, request.Service), recorder.Versions);
    }

    public async Task<FoundLines> SearchLogsAsync(
        SearchLogsRequest request, Caller caller, CancellationToken cancellation)
    {
        Prepare(request, caller);
        await store.ReadBarrierAsync(cancellation);
        var firstMs = request.Stacks.Select(stack => FirstShownMs(caller, stack)).DefaultIfEmpty().Min();
        request.SinceMs = Math.Max(request.SinceMs, firstMs);
        var (newest, found) = (new NewestLines(request.Limit), new FoundLines());
        found.Missed.Add(await relay.AskEachAsync<FoundLines>(
            store.State.Nodes.Values, ("SearchLogs", request, NodeTimeouts.LogSearch.Wait), Take, cancellation));
        return new(newest.ToMessage()) { Missed = { found.Missed } };

        void Take(Node node, FoundLines part)
        {
            found.Missed.Add(part.Missed.Take(3).Select(reason => $"{node.Hostname}: {reason}"));
            // An agent of the previous release answers a search for requests with the output of replicas.
            var shown = from line in part.Lines
                        where line.Request is not null == request.Requests
                        let stack = line.ReplicaName.Split('/')[0]
                        let needed = RehearsalRights.Needed(store.State, Right.Logs, stack)
                        where line.TimeNs / NanosecondsPerMs >= FirstShownMs(caller, stack)
                            && (needed.Stack == stack || caller.Rights.Has(needed.Right, needed.Stack))
                        select line;
            newest.Add(new FoundLines { Lines = { shown }, HasOlder = part.HasOlder });
        }
    }

    private long FirstShownMs(Caller caller, string stack) =>
        EndedNames.FirstShownMs(store.State, caller.Rights, stack);

    private static void Prepare(SearchLogsRequest request, Caller caller)
    {
        CheckTimes(request.SinceMs, request.UntilMs);
        if (request.Text.Length + request.Source.Length > TextMost || request.Text.Contains('\n'))
            throw Refusals.Invalid($"the text of a search must be one line of up to {TextMost} characters");
        if (request.Statuses.Count > MaxStatuses || !request.Statuses.All(AccessRecord.IsStatusPattern))
            throw Refusals.Invalid($"a search takes up to {MaxStatuses} statuses, such as 404 or 5xx");
        if (request.Source.Split('/') is [var stack, _])
            caller.Need(Right.Logs, stack);
        Restrict(request.Stacks, caller, Right.Logs);
        request.Limit = LimitOf(request.Limit, NewestLines.Usual, NewestLines.Most);
    }

    // Nodes and other servers know no rights, so the request gets the stacks that the caller may read.
    private static void Restrict(RepeatedField<string> stacks, Caller caller, Right right)
    {
        foreach (var stack in stacks)
            caller.Need(right, stack);
        if (stacks.Count == 0 && !caller.Rights.Has(right, Rights.Cluster))
            stacks.Add(caller.Rights.Grants.Select(grant => grant.Stack).Where(s => caller.Rights.Has(right, s)));
    }

    private static int LimitOf(int asked, int usual, int most) => asked < 0 || asked > most
        ? throw Refusals.Invalid($"the limit is {asked}; it must be up to {most}") : asked == 0 ? usual : asked;

    private static void CheckTimes(long sinceMs, long untilMs)
    {
        if (sinceMs is < 0 or > LatestMs || untilMs is < 0 or > LatestMs)
            throw Refusals.Invalid($"the time from {sinceMs} to {untilMs} ms is out of range");
        if (untilMs > 0 && untilMs < sinceMs)
            throw Refusals.Invalid($"since is {Amount.Time(sinceMs - untilMs)} after until; it must be before");
    }
}
