using System.Threading.Channels;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Replicas;

/// <summary>Reads the logs of all replicas of a service, also of ended ones whose logs an agent still has.</summary>
internal sealed class Logs(ReplicatedStore store, Leader leader)
{
    private const long NanosecondsOfMillisecond = 1_000_000;
    private const long PatienceMs = 60_000;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(250);

    public async Task StreamAsync(
        LogsRequest request, IServerStreamWriter<LogLine> responses, Caller caller, CancellationToken cancellation)
    {
        var work = await leader.CurrentAsync(cancellation);
        var state = await store.ReadAsync(caller, cancellation);
        var replicas = Replicas(state, request.Service);
        // A short name could mean a service of another stack when new replicas are looked up.
        request.Service = Lookup.TryService(state, request.Service)?.Id ?? replicas[0].Id;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        try
        {
            await (request.Follow ? FollowAsync(work, request, replicas, responses, stop.Token) : DumpAsync(work, request, replicas, responses, stop.Token));
        }
        finally
        {
            await stop.CancelAsync();
        }
    }

    private static async Task DumpAsync(
        LeaderWork work, LogsRequest request, IEnumerable<Replica> replicas, IServerStreamWriter<LogLine> responses, CancellationToken cancellation)
    {
        var sources = replicas.Select(replica =>
        {
            var lines = Channel.CreateBounded<LogLine>(256);
            _ = PumpAsync(work, request, replica, lines.Writer, cancellation).ContinueWith(
                _ => lines.Writer.Complete(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
            return lines.Reader;
        });
        await foreach (var line in LogMerge.ByTimeAsync([.. sources], cancellation))
            await responses.WriteAsync(line, cancellation);
    }

    private async Task FollowAsync(
        LeaderWork work, LogsRequest request, IEnumerable<Replica> replicas, IServerStreamWriter<LogLine> responses, CancellationToken cancellation)
    {
        var lines = Channel.CreateBounded<LogLine>(1024);
        var joining = JoinNewAsync(work, request, replicas, lines.Writer, cancellation);
        await foreach (var batch in LogMerge.WindowsAsync(lines.Reader, cancellation))
            foreach (var line in batch)
                await responses.WriteAsync(line, cancellation);
        await joining;
    }

    // Follows the given replicas, and also those that start later, for example during an update.
    private async Task JoinNewAsync(
        LeaderWork work, LogsRequest request, IEnumerable<Replica> first, ChannelWriter<LogLine> lines, CancellationToken cancellation)
    {
        var followed = new HashSet<string>(StringComparer.Ordinal);
        var pumps = new List<Task>();
        var state = store.State;
        var found = first.Where(r => r.IsPlaced()).ToList();
        var service = state.Services.GetValueOrDefault(request.Service);
        while (true)
        {
            foreach (var replica in found.Where(r => followed.Add(r.Id)))
                pumps.Add(FollowReplicaAsync(work, request, replica, lines, cancellation));
            if (service is null)
                break;
            state = await store.WaitForRevisionAfterAsync(state.Revision, cancellation);
            // The user's limit of lines (--tail) is only for lines that were written before the call. Replicas that
            // start later have none of those, so all of their lines are shown.
            request = new LogsRequest(request) { Tail = -1 };
            found = [.. Lookup.ReplicasOf(state, service).Where(r => r.State() >= ReplicaState.Starting && r.IsPlaced())];
        }
        await Task.WhenAll(pumps);
        lines.Complete();
    }

    private static async Task PumpAsync(LeaderWork work, LogsRequest request, Replica replica, ChannelWriter<LogLine> lines, CancellationToken cancellation)
    {
        try
        {
            await ReadAsync(work, request, replica, line => lines.WriteAsync(line, cancellation), cancellation);
        }
        catch (Exception e) when (IsAgentsFault(e, cancellation))
        {
            await lines.WriteAsync(Named(new LogLine { Error = Reason(e) }, replica), cancellation);
        }
    }

    /// <summary>
    /// Follows the log of a replica. If the agent cannot be reached for a moment, this method continues later at the
    /// same line. This often happens after a change of the leader, because clients may connect to the new one before
    /// the agents do.
    /// </summary>
    private async Task FollowReplicaAsync(
        LeaderWork work, LogsRequest request, Replica replica, ChannelWriter<LogLine> lines, CancellationToken cancellation)
    {
        var (from, written, silentSince) = (request.Clone(), new WrittenLines(), 0L);
        while (true)
        {
            try
            {
                await ReadAsync(work, from, replica, Write, cancellation);
                return;
            }
            catch (Exception e) when (IsAgentsFault(e, cancellation))
            {
                written.Again();
                silentSince = silentSince == 0 ? Environment.TickCount64 : silentSince;
                if (Environment.TickCount64 - silentSince is var silent && silent > PatienceMs || !IsLive(replica))
                {
                    await lines.WriteAsync(Named(new LogLine { Error = Reason(e) }, replica), cancellation);
                    return;
                }
            }
            await Task.Delay(s_pause, cancellation);
        }

        ValueTask Write(LogLine line)
        {
            silentSince = 0;
            if (!written.IsNew(line.TimeNs))
                return ValueTask.CompletedTask;
            (from.SinceMs, from.Tail) = (line.TimeNs / NanosecondsOfMillisecond, -1);
            return lines.WriteAsync(line, cancellation);
        }
    }

    private bool IsLive(Replica replica) => store.State.Replicas.GetValueOrDefault(replica.Id)?.IsLive() == true;

    private static async Task ReadAsync(
        LeaderWork work, LogsRequest request, Replica replica, Func<LogLine, ValueTask> write, CancellationToken cancellation)
    {
        using var stream = await work.Streams.OpenAsync(replica.NodeId, new OpenStream { ReplicaId = replica.Id, Logs = request.Clone() }, cancellation);
        await foreach (var chunk in stream.ReadAsync(cancellation))
            if (chunk.Log is { } line)
                await write(Named(line, replica));
    }

    private static bool IsAgentsFault(Exception e, CancellationToken cancellation) =>
        e is AgentUnreachableException or RpcException or IOException || (e is InvalidOperationException && !cancellation.IsCancellationRequested);

    private static string Reason(Exception e) => e is RpcException rpc ? rpc.Status.Detail : e.Message;

    private static LogLine Named(LogLine line, Replica replica)
    {
        line.ReplicaId = replica.Id;
        line.ReplicaName = $"{replica.Service}.{replica.Slot}";
        return line;
    }

    private static List<Replica> Replicas(ClusterState state, string name) =>
        Lookup.TryService(state, name) is { } service
            ? [.. Lookup.ReplicasOf(state, service).Where(r => r.IsPlaced() && (r.State() >= ReplicaState.Starting || r.IsLive()))]
            : [Placed(Lookup.Replica(state, name, Lookup.HasLog))];

    private static Replica Placed(Replica replica) =>
        replica.IsPlaced() ? replica : throw Refusals.Precondition(
            $"replica {replica.Id} has no logs, because it has not been placed on a node yet: {replica.Message}");
}
