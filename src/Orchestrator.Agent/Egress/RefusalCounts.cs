using Google.Protobuf;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Egress;
using Prometheus;

namespace Orchestrator.Agent.Egress;

/// <summary>Counts what this node has refused to each service. Any thread may use it.</summary>
internal sealed class RefusalCounts(TimeProvider time)
{
    private const int ServicesMost = 1000, ReportPeriodMs = 10_000;

    private readonly Lock _lock = new Lock();

    // The service with the newest refusal is the last.
    private readonly List<EgressRefusals> _services = [];
    private IReadOnlyList<EgressRefusals> _report = [];
    private long _nextReportMs = long.MinValue;

    public void NotePackets(string serviceId, ulong packets, IReadOnlyList<Destination> targets)
    {
        lock (_lock)
            Note(serviceId, targets.Select(target => target.ToString())).Packets += packets;
    }

    public void NoteQuestion(string serviceId, string name)
    {
        // The container has chosen the name, and people read it in a terminal.
        var shown = name.Take(EgressLists.TargetLengthMost)
            .Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_' ? c : '?').DefaultIfEmpty('.');
        lock (_lock)
            Note(serviceId, [string.Concat(shown)]).Questions++;
    }

    /// <summary>The result changes only once in a period, because each change is sent to the leader.</summary>
    public IReadOnlyList<EgressRefusals> Report()
    {
        lock (_lock)
        {
            if (time.NowMs() >= _nextReportMs && _services.Count > 0)
                (_report, _nextReportMs) = (Newest(EgressLists.ReportedServicesMost), time.NowMs() + ReportPeriodMs);
            return _report;
        }
    }

    /// <summary>Appends the counts to other metrics, in Prometheus' text format.</summary>
    public async Task<ByteString> AddMetricsAsync(ByteString others)
    {
        var registry = Metrics.NewCustomRegistry();
        var packets = Metrics.WithCustomRegistry(registry).CreateCounter(
            "orchestrator_egress_refused_packets_total", "Packets that an egress list has refused.", "service");
        var questions = Metrics.WithCustomRegistry(registry).CreateCounter(
            "orchestrator_egress_refused_questions_total", "DNS questions that an egress list has refused.", "service");
        foreach (var service in Newest(ServicesMost))
        {
            packets.WithLabels(service.ServiceId).IncTo(service.Packets);
            questions.WithLabels(service.ServiceId).IncTo(service.Questions);
        }
        using var text = new MemoryStream();
        others.WriteTo(text);
        await registry.CollectAndExportAsTextAsync(text);
        return ByteString.CopyFrom(text.ToArray());
    }

    private List<EgressRefusals> Newest(int count)
    {
        lock (_lock)
            return [.. _services.TakeLast(count).Select(service => service.Clone())];
    }

    private EgressRefusals Note(string serviceId, IEnumerable<string> targets)
    {
        var service = _services.FindLast(s => s.ServiceId == serviceId) ?? new EgressRefusals { ServiceId = serviceId };
        _services.Remove(service);
        _services.Add(service);
        if (_services.Count > ServicesMost)
            _services.RemoveAt(0);
        foreach (var target in targets)
        {
            service.Targets.Remove(target);
            service.Targets.Add(target);
            if (service.Targets.Count > EgressLists.TargetsMost)
                service.Targets.RemoveAt(0);
        }
        return service;
    }
}
