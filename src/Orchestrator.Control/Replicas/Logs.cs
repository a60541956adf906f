using System.Threading.Channels;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Relaying;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Transport;

namespace Orchestrator.Control.Replicas;

/// <summary>Reads the logs of all replicas of a service, also of ended ones whose logs an agent still has.</summary>
internal sealed class Logs(ReplicatedStore store, Leader leader)
{
    // A longer tail is not cut to its length, because the leader would have to hold it.
    private const int MaxHeldLines = 10_000;

    private delegate Task Reading(LinesWriter write, CancellationToken stop);

    public async Task StreamAsync(
        LogsRequest request, IServerStreamWriter<LogLine> responses, ServerCallContext context)
    {
        var (caller, cancellation) = (Caller.Of(context), context.CancellationToken);
        var work = await leader.CurrentAsync(cancellation);
        var state = await store.ReadAsync(caller, cancellation);
        var (replicas, service) = (Replicas(state, request.Service), Lookup.TryService(state, request.Service));
        // A short name could mean a service of another stack when new replicas are looked up.
        request.Service = service?.Id ?? replicas[0].Id;
        // The tail counts from the end of the log, and the client leaves the later lines out.
        request.UntilMs = request is { Follow: false, Tail: < 0 } ? request.UntilMs : 0;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        var (present, kept) = (ReadingsOf(work, request, replicas), ReadingsOfRemoved(state, service, request));
        if (request.Follow)
            await context.SayBegunAsync();
        try
        {
            var past = request.Follow ? Merge(request is { Tail: < 0, Resumes: null } ? kept : [], stop.Token)
                : request.Tail is < 0 or > MaxHeldLines ? Merge([.. kept, .. present], stop.Token)
                : (await ReadLastAsync(present, kept, request.Tail, stop.Token)).ToAsyncEnumerable();
            await SendAsync(past, request, responses, stop.Token);
            if (request.Follow)
                await FollowAsync(work, request, replicas, responses, stop.Token);
        }
        finally
        {
            await stop.CancelAsync();
        }
    }

    private static async Task SendAsync(
        IAsyncEnumerable<LogLine> lines, LogsRequest request, IServerStreamWriter<LogLine> to, CancellationToken stop)
    {
        await foreach (var message in LogBatches.Pack(lines, request.Batches, stop))
            await to.WriteAsync(message, stop);
    }

    private static List<Reading> ReadingsOf(LeaderWork work, LogsRequest request, List<Replica> replicas) =>
        replicas.ConvertAll<Reading>(
            replica => (write, stop) => new ReplicaLog(work, replica, request, write).ReadAsync(stop));

    private List<Reading> ReadingsOfRemoved(ClusterState state, Service? service, LogsRequest request)
    {
        if (service is not { Run: null } || service.Spec.IsScheduled() || request.Tail == 0)
            return [];
        var kept = new KeptLogs(new NodeRelay(store, leader), state, service, request);
        return [.. kept.Nodes.Select<Node, Reading>(node => (write, stop) => kept.ReadAsync(node, write, stop))];
    }

    // The tail counts for each slot, so it includes lines of earlier replicas if the newest one has too few.
    private static async Task<List<LogLine>> ReadLastAsync(
        List<Reading> present, List<Reading> kept, int tail, CancellationToken stop)
    {
        var lines = await CutAsync(Merge(present, stop), tail, stop);
        if (lines.Count > 0 && lines.CountBy(line => line.ReplicaName).All(slot => slot.Value >= tail))
            return lines;
        var older = await CutAsync(Merge(kept, stop), tail, stop);
        return await CutAsync(older.Concat(lines).OrderBy(line => line.TimeNs).ToAsyncEnumerable(), tail, stop);
    }

    private static async Task<List<LogLine>> CutAsync(IAsyncEnumerable<LogLine> lines, int tail, CancellationToken stop)
    {
        var (slots, errors) = (new Dictionary<string, Queue<LogLine>>(), new List<LogLine>());
        await foreach (var line in lines.WithCancellation(stop))
            if (line.Error.Length > 0)
                errors.Add(line);
            else if (!slots.TryGetValue(line.ReplicaName, out var last))
                slots[line.ReplicaName] = new Queue<LogLine>([line]);
            else if (last.Count < tail || last.TryDequeue(out _))
                last.Enqueue(line);
        return [.. errors, .. slots.Values.SelectMany(last => last).OrderBy(line => line.TimeNs)];
    }

    private static IAsyncEnumerable<LogLine> Merge(List<Reading> readings, CancellationToken stop) =>
        LogOrder.MergeAsync(readings.ConvertAll(read => Begin(read, stop)), stop);

    private static IAsyncEnumerable<LogLine> Begin(Reading read, CancellationToken stop)
    {
        var lines = Channel.CreateBounded<List<LogLine>>(4);
        var reading = read(lines.Writer.WriteAsync, stop);
        reading.Detach();
        _ = reading.ContinueWith(
            _ => lines.Writer.Complete(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
        return lines.Reader.ReadAllAsync(stop).SelectMany(batch => batch);
    }

    private async Task FollowAsync(
        LeaderWork work, LogsRequest request, IEnumerable<Replica> replicas, IServerStreamWriter<LogLine> responses, CancellationToken cancellation)
    {
        var lines = Channel.CreateBounded<List<LogLine>>(128);
        var joining = JoinNewAsync(work, request, replicas, lines.Writer, cancellation);
        await foreach (var batch in LogMerge.WindowsAsync(lines.Reader, cancellation))
            await SendAsync(batch.ToAsyncEnumerable(), request, responses, cancellation);
        await joining;
    }

    // Follows the given replicas, and also those that start later, for example during an update.
    private async Task JoinNewAsync(
        LeaderWork work, LogsRequest request, IEnumerable<Replica> first, ChannelWriter<List<LogLine>> lines,
        CancellationToken cancellation)
    {
        var followed = new HashSet<string>(StringComparer.Ordinal);
        var pumps = new List<Task>();
        var state = store.State;
        var found = first.Where(r => r.IsPlaced()).ToList();
        var service = state.Services.GetValueOrDefault(request.Service);
        while (true)
        {
            foreach (var replica in found.Where(r => followed.Add(r.Id)))
                pumps.Add(new ReplicaLog(work, replica, request, lines.WriteAsync).ReadAsync(cancellation));
            if (service is null)
                break;
            state = await store.WaitForRevisionAfterAsync(state.Revision, cancellation);
            // The user's limit of lines (--tail) is only for lines that were written before the call. Replicas that
            // start later have none of those, so all of their lines are shown.
            request = new LogsRequest(request) { Tail = -1 };
            found = [.. OnPresentNodes(state, service).Where(r => r.State() >= ReplicaState.Starting)];
        }
        await Task.WhenAll(pumps);
        lines.Complete();
    }

    private static List<Replica> Replicas(ClusterState state, string name) =>
        Lookup.TryService(state, name) is { } service
            ? [.. OnPresentNodes(state, service).Where(r => r.State() >= ReplicaState.Starting || r.IsLive())]
            : [Placed(Lookup.Replica(state, name, Lookup.HasLog))];

    // The logs of a removed node are in the archive of another one, if it was drained.
    private static IEnumerable<Replica> OnPresentNodes(ClusterState state, Service service) =>
        Lookup.ReplicasOf(state, service).Where(replica => state.Nodes.ContainsKey(replica.NodeId));

    private static Replica Placed(Replica replica) =>
        replica.IsPlaced() ? replica : throw Refusals.Precondition(
            $"replica {replica.Id} has no logs, because it has not been placed on a node yet: {replica.Message}");
}
