using System.Collections.Concurrent;
using Google.Protobuf;
using Orchestrator.Engine.Logs;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.History;

namespace Orchestrator.Agent.History;

/// <summary>Searches each log from its end, and stops where no older line can get into the result.</summary>
internal sealed class LogSearch(SearchLogsRequest request, CancellationToken limit)
{
    public const string TooLong = "the search took too long, and was not completed; name a service or a shorter time";

    private const long Million = 1_000_000;

    private readonly byte[] _text = LogBlock.Fold(request.Text);
    private readonly long _untilNs = request.UntilMs == 0 ? long.MaxValue : (request.UntilMs + 1) * Million - 1;
    private readonly NewestLines _found = new(request.Limit);
    private readonly ConcurrentBag<string> _missed = [];

    private long FloorNs => Math.Max(request.SinceMs * Million - 1, _found.FloorNs);

    public FoundLines Run(IReadOnlyList<ReplicaLog> logs)
    {
        var waiting = new ConcurrentQueue<ReplicaLog>(logs);
        // The threads of the pool also serve heartbeats.
        var second = Task.Factory.StartNew(() => Search(waiting), TaskCreationOptions.LongRunning);
        Search(waiting);
        second.GetAwaiter().GetResult();
        if (limit.IsCancellationRequested)
            _missed.Add(TooLong);
        return new(_found.ToMessage()) { Missed = { _missed } };
    }

    private void Search(ConcurrentQueue<ReplicaLog> waiting)
    {
        using var block = new LogBlock();
        while (!limit.IsCancellationRequested && waiting.TryDequeue(out var log))
            Try(log, () =>
            {
                // A rotation during the search gives a file the name of the next one.
                var read = new HashSet<ulong>();
                foreach (var part in log.ListParts().Where(part => part.LastNs > FloorNs && part.FirstNs <= _untilNs))
                    Try(log, () => Search(log, part, block, read));
            });
    }

    private void Search(ReplicaLog log, LogPart part, LogBlock block, HashSet<ulong> read)
    {
        using var file = part.Open();
        if (limit.IsCancellationRequested || !read.Add(FileSystem.Status(file).Inode))
            return;
        if (part.IsSegment)
            block.ReadCompressed(file);
        foreach (var _ in part.IsSegment ? [0] : block.ReadBackwards(file))
        {
            if (block.FirstNs <= _untilNs)
                Take(log, block);
            if (limit.IsCancellationRequested || (block.FirstNs > 0 && block.FirstNs <= FloorNs))
                return;
        }
    }

    private void Take(ReplicaLog log, LogBlock block)
    {
        foreach (var entry in block.Find(_text).TakeWhile(e => e.TimeNs > FloorNs).Where(e => e.TimeNs <= _untilNs))
            lock (_found)
                _found.Add(new LogLine
                {
                    ReplicaId = log.ReplicaId, ReplicaName = log.Name, TimeNs = entry.TimeNs, Stderr = entry.Stderr,
                    Text = ByteString.CopyFrom(entry.Text.Span),
                });
    }

    private void Try(ReplicaLog log, Action search)
    {
        try
        {
            search();
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            if (e is not (FileNotFoundException or DirectoryNotFoundException))
                _missed.Add($"a part of the log of {log.Name} cannot be read: {e.Message}");
        }
    }
}
