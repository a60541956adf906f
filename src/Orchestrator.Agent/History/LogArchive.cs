using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Engine.Logs;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.History;

namespace Orchestrator.Agent.History;

/// <summary>Keeps the logs of removed replicas, within a time and a size.</summary>
public sealed class LogArchive(string directory, TimeSpan kept, long bytesMost, ILogger logger) : IDisposable
{
    // A log counts with at least this share of the size, which limits the number of directories.
    private const int LogsMost = 20_000, SmallBytes = 16 << 10;
    private const long Million = 1_000_000;
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(20), s_idle = TimeSpan.FromMinutes(10);

    // A search would miss a file that is replaced by its segments meanwhile.
    private readonly ReaderWriterLockSlim _files = new();
    private volatile bool _hasNews = true;

    /// <summary>Takes the log of a container that is being removed. A failure loses only the log.</summary>
    public void Keep(ReplicaLog log) => Try(() =>
    {
        foreach (var file in log.ListParts().Select(part => part.File).Where(file => file.Length > 0 && bytesMost > 0))
        {
            Directory.CreateDirectory(directory, (UnixFileMode)0b111_000_000);
            var target = Directory.CreateDirectory(Path.Combine(directory, log.ArchiveName));
            file.MoveTo(Path.Combine(target.FullName, file.Name), overwrite: true);
            _hasNews = true;
        }
    });

    /// <summary>Searches the archive, and the logs of the present replicas. It blocks its thread.</summary>
    public FoundLines Search(IEnumerable<ReplicaLog> present, SearchLogsRequest request, CancellationToken limit)
    {
        _files.EnterReadLock();
        try
        {
            var archived = List().Where(log => log.IsMeantBy(request)).OrderByDescending(EndOf);
            return new LogSearch(request, limit).Run([.. present.Where(log => log.IsMeantBy(request)), .. archived]);
        }
        finally
        {
            _files.ExitReadLock();
        }
    }

    /// <summary>Reads the logs of one service, and returns the lines of each slot with the oldest first.</summary>
    /// <param name="ended">Further logs, which are not in the archive yet.</param>
    public IEnumerable<IEnumerable<LogLine>> Read(IEnumerable<ReplicaLog> ended, KeptLogsRequest request) =>
        from slot in ended.Concat(List()).Where(log => (log.Stack, log.Service) == (request.Stack, request.Service))
            .ExceptBy(request.KnownReplicas, log => log.ReplicaId).OrderBy(EndOf).GroupBy(log => log.Slot)
        select request.Tail < 0 ? slot.SelectMany(log => Read(log, request.SinceMs)) : ReadLast(slot, request);

    public async Task RunAsync(CancellationToken cancellation)
    {
        for (var waited = TimeSpan.Zero; ; waited += s_pause)
        {
            await Task.Delay(s_pause, cancellation);
            if (!_hasNews && waited < s_idle)
                continue;
            (_hasNews, waited) = (false, TimeSpan.Zero);
            await Task.Factory.StartNew(
                () => Tidy(DateTime.UtcNow, cancellation), cancellation, TaskCreationOptions.LongRunning,
                TaskScheduler.Default);
        }
    }

    /// <summary>Compresses new logs, and removes those beyond the limits.</summary>
    public void Tidy(DateTime now, CancellationToken cancellation) => Try(() =>
    {
        var logs = List().ToList();
        foreach (var log in logs.TakeWhile(_ => !cancellation.IsCancellationRequested))
            Try(() => Compress(log));
        foreach (var log in logs.Count == 0 ? [] : logs.Except(ChooseKept(logs.Where(l => now - EndOf(l) < kept))))
            Directory.Delete(log.Directory, recursive: true);
    });

    public void Dispose() => _files.Dispose();

    private List<LogLine> ReadLast(IEnumerable<ReplicaLog> oldestFirst, KeptLogsRequest request)
    {
        var last = new List<LogLine>();
        foreach (var log in oldestFirst.Reverse().TakeWhile(_ => last.Count < request.Tail))
            last.InsertRange(0, [.. Read(log, request.SinceMs).TakeLast(request.Tail - last.Count)]);
        return last;
    }

    private IEnumerable<LogLine> Read(ReplicaLog log, long sinceMs)
    {
        var files = new List<(SafeFileHandle, bool)>();
        _files.EnterReadLock();
        Try(() => files.AddRange(log.ListParts().Where(part => part.LastNs >= sinceMs * Million).Reverse()
            .Select(part => (part.Open(), part.IsSegment))));
        _files.ExitReadLock();
        return LogReader.ReadEnded(files, sinceMs * Million).Select(entry => new LogLine
        {
            ReplicaId = log.ReplicaId, ReplicaName = $"{log.Service}.{log.Slot}", TimeNs = entry.TimeNs,
            Stderr = entry.Stderr, Text = UnsafeByteOperations.UnsafeWrap(entry.Text),
        });
    }

    private IEnumerable<ReplicaLog> List() => !Directory.Exists(directory) ? []
        : Directory.EnumerateDirectories(directory).Select(ReplicaLog.InArchive).OfType<ReplicaLog>();

    private static DateTime EndOf(ReplicaLog log) => Directory.GetLastWriteTimeUtc(log.Directory);

    // Each service gets an equal share, so that one that logs much displaces only its own logs. The archive takes at
    // most a tenth of the room that the disk would have without it.
    private List<ReplicaLog> ChooseKept(IEnumerable<ReplicaLog> logs)
    {
        var sized = logs.OrderByDescending(EndOf).GroupBy(log => (log.Stack, Subjects.JobOf(log.Service)))
            .SelectMany(Measure).OrderBy(entry => entry.OfService).ToList();
        var room = Math.Min(bytesMost, (new DriveInfo(directory).AvailableFreeSpace + sized.Sum(e => e.Bytes)) / 10);
        return [.. sized.TakeWhile(entry => (room -= entry.Bytes) >= 0).Select(entry => entry.Log)];
    }

    private IEnumerable<(ReplicaLog Log, long Bytes, long OfService)> Measure(IEnumerable<ReplicaLog> newestFirst)
    {
        var sum = 0L;
        foreach (var log in newestFirst)
        {
            var bytes = Math.Max(bytesMost / LogsMost, new DirectoryInfo(log.Directory).GetFiles().Sum(f => f.Length));
            yield return (log, bytes, sum += bytes);
        }
    }

    private void Compress(ReplicaLog log)
    {
        var ended = EndOf(log);
        foreach (var part in log.ListParts().Where(part => !part.IsSegment && part.File.Length > SmallBytes))
        {
            using (var file = part.Open())
            using (var block = new LogBlock())
                foreach (var offset in block.ReadBackwards(file))
                    AtomicFile.Write(part.PathOfSegment(offset, block), block.Compress());
            _files.EnterWriteLock();
            Try(part.File.Delete);
            _files.ExitWriteLock();
            Directory.SetLastWriteTimeUtc(log.Directory, ended);
        }
    }

    private void Try(Action work)
    {
        try
        {
            work();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or LinuxException)
        {
            logger.LogWarning("the logs of ended replicas cannot all be kept: {Reason}", e.Message);
        }
    }
}
