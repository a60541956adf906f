using System.Globalization;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Waiting;

/// <summary>Waits until drained nodes have no more replicas, and other nodes have copied their images and logs. It
/// shows what is left and why. At the end it lists the replicas that were stopped without a successor.</summary>
internal sealed class DrainWait(Session session, IReadOnlyList<string> nodes)
{
    private const int NamesShown = 3;
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(300);

    private readonly ProgressView _view = new(session);
    private readonly HashSet<string> _seen = [];
    private readonly List<string> _images = [], _volumes = [], _logs = [], _lastCopies = [];

    public async Task<int> RunAsync(CancellationToken cancellation)
    {
        try
        {
            await WatchAsync(cancellation);
        }
        catch (Exception e) when (cancellation.IsCancellationRequested && e is OperationCanceledException or RpcException)
        {
            session.Error.WriteLine(
                $"orc: stopped waiting, but the cluster continues to move the replicas; `orc ps --node {nodes[0]}` "
                + "shows which are left");
            return ExitCode.Interrupted;
        }
        var last = await ListAsync(all: true, cancellation);
        foreach (var stopped in last.Where(r => _seen.Contains(r.Id) && r.WasStopped()).GroupBy(r => r.ServiceId))
            await ExplainAsync([.. stopped.OrderBy(replica => replica.Slot)], cancellation);
        session.Warn(_lastCopies);
        session.Out.WriteLine(nodes.Count == 1 ? $"node {nodes[0]} is empty" : $"nodes {string.Join(", ", nodes)} are empty");
        return ExitCode.Done;
    }

    // The successor that waits for a node has the reason that `orc ps` shows.
    private async Task ExplainAsync(List<Replica> all, CancellationToken cancellation)
    {
        foreach (var each in all)
            session.Error.WriteLine($"orc: {each.Stack}/{Text.Name(each)} was {Text.OneLine(each.Message)}");
        var stopped = all[0];
        var request = new ListReplicasRequest { Stack = stopped.Stack };
        var ofService = (await session.Api.ListReplicasAsync(request, cancellationToken: cancellation)).Replicas
            .Where(replica => replica.ServiceId == stopped.ServiceId).ToList();
        if (ofService.Find(replica => replica.Slot == stopped.Slot && replica.HasNoPlace()) is not { } waiting)
            return;
        var state = ofService.Exists(replica => replica.IsServing()) ? "lacks replicas" : "is down";
        var message = $"{stopped.ServiceId} {state}: {Text.OneLine(Text.Reason(waiting))}";
        foreach (var line in MessageLayout.Lines("orc: ", message, session.Streams.WidthOfMessages))
            session.Error.WriteLine(line);
        session.Error.WriteLine($"  to let it return:  orc node activate {string.Join(' ', nodes)}");
    }

    // Waits until the nodes have no replicas. The list must be empty twice in a row. A replica that was assigned just
    // before the drain may be missing in the first list.
    private async Task WatchAsync(CancellationToken cancellation)
    {
        for (var empty = 0; empty < 2;)
        {
            var left = (await ListAsync(all: false, cancellation)).Where(r => r.IsLive()).ToList();
            empty = left.Count + _images.Count + _volumes.Count + _logs.Count == 0 ? empty + 1 : 0;
            _seen.UnionWith(left.Select(r => r.Id));
            _view.Show(
            [
                .. left.GroupBy(r => $"{r.Stack}/{r.Service}").OrderBy(g => g.Key, StringComparer.Ordinal)
                    .Select(g => new ProgressLine(g.Key, Outcome.Waiting, Describe([.. g]))),
                .. _images.Distinct().Select(Text.OneLine)
                    .Select(image => new ProgressLine($"image {image}", Outcome.Waiting, "is copied to another node")),
                .. _volumes.Select(name => new ProgressLine($"volume {name}", Outcome.Waiting, "is being moved")),
                .. _logs.Where(_ => left.Count == 0)
                    .Select(node => new ProgressLine($"logs of {node}", Outcome.Waiting, "are copied to another node")),
            ]);
            await Task.Delay(s_pause, cancellation);
        }
    }

    private async Task<IReadOnlyList<Replica>> ListAsync(bool all, CancellationToken cancellation)
    {
        var replicas = new List<Replica>();
        _images.Clear();
        _volumes.Clear();
        _logs.Clear();
        _lastCopies.Clear();
        foreach (var node in nodes)
        {
            var listed = await session.Api.ListReplicasAsync(
                new ListReplicasRequest { Node = node, All = all }, cancellationToken: cancellation);
            replicas.AddRange(listed.Replicas);
            _images.AddRange(listed.LeavingImages);
            _volumes.AddRange(listed.LeavingVolumes);
            _lastCopies.AddRange(listed.LastCopies);
            if (listed.HasLeavingLogs)
                _logs.Add(node);
        }
        return replicas;
    }

    /// <summary>Returns text such as "3 left; web.1: moves to worker-2; web.2, web.3: waits to move: web is moved 1 at
    /// a time".</summary>
    private static string Describe(IReadOnlyList<Replica> left) => string.Join("; ", left.OrderBy(r => r.Slot).GroupBy(Reason).Where(g => g.Key.Length > 0)
        .Select(g => $"{Names([.. g])}: {g.Key}").Prepend(string.Create(CultureInfo.InvariantCulture, $"{left.Count} left")));

    private static string Reason(Replica replica) => replica.Desired == DesiredState.DesiredShutdown ? "is stopping" : Text.OneLine(Text.Reason(replica));

    private static string Names(IReadOnlyList<Replica> replicas) => string.Join(", ", replicas.Take(NamesShown).Select(Text.Name))
        + (replicas.Count > NamesShown ? string.Create(CultureInfo.InvariantCulture, $" and {replicas.Count - NamesShown} more") : "");
}
