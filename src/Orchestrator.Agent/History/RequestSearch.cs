using System.Text;
using Orchestrator.Engine.Logs;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.History;

namespace Orchestrator.Agent.History;

/// <summary>Searches access logs from their end, and stops where no older request can get into the result.</summary>
internal sealed class RequestSearch(SearchLogsRequest request, CancellationToken limit)
{
    // The lines of different threads may reach the file a moment apart from the order of their times.
    private const long Million = 1_000_000, DisorderNs = 2000 * Million;

    private readonly long _untilNs = request.UntilMs == 0 ? long.MaxValue : request.UntilMs * Million;
    private readonly Dictionary<string, bool> _isMeant = [];
    private readonly List<string> _missed = [];

    public FoundLines Run(IEnumerable<RequestLog> logs)
    {
        using var block = new LogBlock();
        var all = new NewestLines(request.Limit);
        foreach (var log in logs)
        {
            // The log of failures reaches further back, but it is missing for the time of an earlier release.
            if (request.Statuses.Any(status => status[0] == '5'))
                all.Add(Search(log, RequestLog.Failures, block));
            all.Add(Search(log, RequestLog.All, block));
        }
        if (limit.IsCancellationRequested)
            _missed.Add(LogSearch.TooLong);
        return new FoundLines(all.ToMessage()) { Missed = { _missed } };
    }

    private FoundLines Search(RequestLog log, string[] names, LogBlock block)
    {
        var (found, read) = (new NewestLines(request.Limit), new HashSet<ulong>());
        try
        {
            foreach (var name in names)
            {
                using var file = log.Open(name);
                // A rotation during the search gives a file the name of the next one.
                if (file is not null && read.Add(FileSystem.Status(file).Inode)
                    && block.ReadBackwards(file).Any(_ => !Take(block.Bytes, log.Node, found)))
                    break;
            }
        }
        catch (Exception e) when (e is IOException or LinuxException)
        {
            _missed.Add($"a part of the requests to {log.Node} cannot be read: {e.Message}");
        }
        return found.ToMessage();
    }

    /// <returns>False if older records are of no use.</returns>
    private bool Take(ReadOnlySpan<byte> records, string node, NewestLines found)
    {
        long FloorNs() => Math.Max(request.SinceMs * Million - 1, found.FloorNs);
        var firstNs = Parse(records[..Math.Max(0, records.IndexOf((byte)'\n'))], node)?.TimeNs;
        while (!records.IsEmpty && !(firstNs - DisorderNs > _untilNs))
        {
            var start = records[..^1].LastIndexOf((byte)'\n') + 1;
            var record = records[start..^1];
            records = records[..start];
            if (!IsMeant(AccessRecord.FindService(record)) || Parse(record, node) is not { } line)
                continue;
            if (line.TimeNs + DisorderNs < FloorNs())
                return false;
            if (line.TimeNs > FloorNs() && line.TimeNs <= _untilNs && Fits(line))
                found.Add(line);
        }
        return !limit.IsCancellationRequested && !(firstNs + DisorderNs < FloorNs());
    }

    private static LogLine? Parse(ReadOnlySpan<byte> record, string node) =>
        AccessRecord.Parse(Encoding.Latin1.GetString(record), node);

    private bool Fits(LogLine line) => line.Request.HasStatus(request.Statuses)
        && line.Text.ToStringUtf8().Contains(request.Text, StringComparison.OrdinalIgnoreCase);

    private bool IsMeant(ReadOnlySpan<byte> service)
    {
        var id = Encoding.Latin1.GetString(service);
        return _isMeant.TryGetValue(id, out var isMeant) ? isMeant : _isMeant[id] =
            id.Split('/') is [var stack, var name] && new ReplicaLog(stack, name, "", "", "").IsMeantBy(request);
    }
}
