using Grpc.Core;
using Orchestrator.Agent.Doctor;
using Orchestrator.Agent.Replicas;
using Orchestrator.Agent.Routes;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Stats;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Agent.History;

/// <summary>Answers the leader's questions about the counters and the logs of this node.</summary>
internal sealed class NodeHistoryEndpoint(
    ReplicaTable replicas, ContainerEngine engine, LogArchive archive, Ingress http, AgentOptions options)
    : NodeHistory.NodeHistoryBase
{
    private const int SearchesMost = 8;

    private readonly MachineCounters _machine = new($"{options.DataAddress ?? options.Address}");
    private readonly DiskLook _disks = new();
    private readonly RequestLog _requests = new(options.Hostname, Path.Combine(options.DataDirectory, "http"));
    private int _searches;

    public required LogCopies Copies { private get; init; }

    private IEnumerable<ReplicaLog> Ended => Containers.Where(each => each.Container.State == ContainerState.Ended)
        .Select(each => ReplicaLog.Of(each.Replica, Path.GetDirectoryName(each.Container.LogPath)!));

    private IEnumerable<(Assignment Replica, Container Container)> Containers =>
        from replica in replicas.All
        let container = engine.Find(replica.Id)
        where container is not null
        select (replica.Assignment, container);

    public override async Task<NodeCounters> Measure(Nothing request, ServerCallContext context)
    {
        var counters = new NodeCounters
        {
            ClockMs = Environment.TickCount64, Machine = _machine.Read(), Routes = { http.Routes },
            Versions = { http.Versions },
        };
        foreach (var (replica, container) in Containers)
            if (container is { State: ContainerState.Running, Record.Process: { } process })
            {
                var group = engine.CgroupOf(container);
                counters.Replicas[container.Id] = CountersOf(group.Usage(process.Pid), replica);
                counters.HeldBytes[container.Id] = group.HeldBytes();
            }
        counters.Disks.Add((await _disks.AskAsync([options.DataDirectory])).Values.Select(found => found.Disk));
        counters.Disks.Add(await _disks.VolumesAsync(options.DataDirectory));
        return counters;
    }

    public override async Task<FoundLines> SearchLogs(SearchLogsRequest request, ServerCallContext context)
    {
        using var limit = new TimeLimit(NodeTimeouts.LogSearch.Work, context.CancellationToken);
        var present = Containers.Select(c => ReplicaLog.Of(c.Replica, Path.GetDirectoryName(c.Container.LogPath)!));
        try
        {
            return Interlocked.Increment(ref _searches) > SearchesMost ? new() { Missed = { "too many searches run" } }
                : await Task.Factory.StartNew(
                    () => request.Requests ? archive.SearchRequests(_requests, request, limit.Token)
                        : archive.Search(present, request, limit.Token),
                    TaskCreationOptions.LongRunning);
        }
        finally
        {
            Interlocked.Decrement(ref _searches);
        }
    }

    public override async Task ReadKeptLogs(
        KeptLogsRequest request, IServerStreamWriter<LogLine> responses, ServerCallContext context)
    {
        var stop = context.CancellationToken;
        await responses.WriteAsync(new LogLine(), stop);
        var slots = archive.Read(Ended, request).Select(lines => lines.ToAsyncEnumerable());
        var merged = LogOrder.MergeAsync([.. slots], stop)
            .TakeWhile(line => request.UntilMs == 0 || line.TimeNs / 1_000_000 <= request.UntilMs);
        await foreach (var message in LogBatches.Pack(merged, request.Batches, stop))
            await responses.WriteAsync(message, stop);
    }

    public override async Task SendLogs(
        SendLogsRequest request, IServerStreamWriter<LogPiece> responses, ServerCallContext context)
    {
        foreach (var piece in Copies.Send(Ended, _requests, request))
            await responses.WriteAsync(piece, context.CancellationToken);
    }

    public override Task<KeepLogsResponse> KeepLogs(IAsyncStreamReader<LogPiece> pieces, ServerCallContext context) =>
        Copies.KeepAsync(pieces.ReadAllAsync(context.CancellationToken), context.CancellationToken);

    // The traffic in the network of the node or of another replica is not this replica's.
    private static Counters CountersOf(ContainerUsage used, Assignment replica)
    {
        double[] traffic = replica.Spec.NetworkMode.Length == 0 ? [used.ReceivedBytes, used.SentBytes] : [0, 0];
        return new() { Totals = { used.CpuNs / 1e9, used.MemoryBytes, traffic, used.ReadBytes, used.WrittenBytes } };
    }
}
