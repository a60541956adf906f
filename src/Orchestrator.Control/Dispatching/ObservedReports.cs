using System.Threading.Channels;
using Orchestrator.Model;

namespace Orchestrator.Control.Dispatching;

/// <summary>
/// Collects the reports of agents, so that many of them become one change of the state. While one change is being
/// committed, the reports for the next one are collected.
/// </summary>
internal sealed class ObservedReports(LeaderProposals proposals)
{
    private const int OperationsMax = 1024, BytesMax = 1 << 20;

    // The queue is limited. If the disk is slow, agents must wait before they can send more reports, and the leader's
    // memory does not fill.
    private readonly Channel<Operation> _reports = Channel.CreateBounded<Operation>(16 * OperationsMax);

    public ValueTask AddAsync(string nodeId, SetObservedReport report, CancellationToken cancellation) =>
        _reports.Writer.WriteAsync(OperationOf(nodeId, report), cancellation);

    public ValueTask AddAsync(string nodeId, PulledImage pulled, CancellationToken cancellation) =>
        _reports.Writer.WriteAsync(OperationOf(nodeId, pulled), cancellation);

    public ValueTask AddAsync(string nodeId, KeptManifestReport kept, CancellationToken cancellation) =>
        _reports.Writer.WriteAsync(OperationOf(nodeId, kept), cancellation);

    /// <summary>Adds an operation that is found again later if the queue is full.</summary>
    public void TryAdd(Operation news) => _reports.Writer.TryWrite(news);

    public static Operation OperationOf(string nodeId, KeptManifestReport kept) => new()
    {
        ReportCopy = new ReportCopy
        {
            NodeId = nodeId, Digest = kept.Digest, Failed = kept.Error.Length > 0, Revision = kept.Revision,
        },
    };

    public static Operation OperationOf(string nodeId, PulledImage pulled) => new()
    {
        SetPrepared = new SetPrepared { ReplicaId = pulled.ReplicaId, NodeId = nodeId, Error = pulled.Error, Revision = pulled.Revision },
    };

    public static Operation OperationOf(string nodeId, SetObservedReport report) => new()
    {
        SetObserved = new SetObserved { ReplicaId = report.ReplicaId, NodeId = nodeId, Observed = report.Observed },
    };

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (await _reports.Reader.WaitToReadAsync(cancellation))
        {
            var (batch, bytes) = (new List<Operation>(), 0);
            while (batch.Count < OperationsMax && bytes < BytesMax && _reports.Reader.TryRead(out var report))
            {
                batch.Add(report);
                bytes += report.CalculateSize();
            }
            await ProposeAsync(batch, cancellation);
        }
    }

    /// <summary>
    /// Proposes the reports as one change. If one report is refused, all are proposed again one by one, so that the
    /// others are not lost.
    /// </summary>
    private async Task ProposeAsync(List<Operation> batch, CancellationToken cancellation)
    {
        if ((await proposals.ProposeAsync(batch, cancellation, ActorOf(batch))).Refusal is null || batch.Count == 1)
            return;
        foreach (var report in batch)
            await proposals.ProposeAsync([report], cancellation, ActorOf([report]));
    }

    private static Actor ActorOf(IEnumerable<Operation> reports) =>
        Actors.Agents(reports.Select(r => r.SetObserved?.NodeId ?? r.SetPrepared?.NodeId ?? r.SetPathKind?.NodeId
            ?? r.InheritVolume?.NodeId ?? r.SetSurroundings?.NodeId ?? r.SetCondition?.NodeId ?? r.ReportCopy.NodeId));
}
