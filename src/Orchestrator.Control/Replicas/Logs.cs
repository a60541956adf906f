using System.Threading.Channels;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Replicas;

/// <summary>Reads the logs of all replicas of a service, also of ended ones whose logs an agent still has.</summary>
internal sealed class Logs(ReplicatedStore store, Leader leader)
{
    public async Task StreamAsync(
        LogsRequest request, IServerStreamWriter<LogLine> responses, ServerCallContext context)
    {
        var (caller, cancellation) = (Caller.Of(context), context.CancellationToken);
        var work = await leader.CurrentAsync(cancellation);
        var state = await store.ReadAsync(caller, cancellation);
        var replicas = Replicas(state, request.Service);
        // A short name could mean a service of another stack when new replicas are looked up.
        request.Service = Lookup.TryService(state, request.Service)?.Id ?? replicas[0].Id;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        if (request.Follow)
            await context.SayBegunAsync();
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
            var reading = new ReplicaLog(work, replica, request, lines.Writer.WriteAsync).ReadAsync(cancellation);
            reading.Detach();
            _ = reading.ContinueWith(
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
                pumps.Add(new ReplicaLog(work, replica, request, lines.WriteAsync).ReadAsync(cancellation));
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

    private static List<Replica> Replicas(ClusterState state, string name) =>
        Lookup.TryService(state, name) is { } service
            ? [.. Lookup.ReplicasOf(state, service).Where(r => r.IsPlaced() && (r.State() >= ReplicaState.Starting || r.IsLive()))]
            : [Placed(Lookup.Replica(state, name, Lookup.HasLog))];

    private static Replica Placed(Replica replica) =>
        replica.IsPlaced() ? replica : throw Refusals.Precondition(
            $"replica {replica.Id} has no logs, because it has not been placed on a node yet: {replica.Message}");
}
