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

    private string Arriving => Path.Combine(directory, "arriving");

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
            var logs = present.Where(log => log.IsMeantBy(request)).Concat(archived).DistinctBy(log => log.ReplicaId);
            return new LogSearch(request, limit).Run([.. logs]);
        }
        finally
        {
            _files.ExitReadLock();
        }
    }

    /// <summary>Searches the requests of this node, and those that drained nodes have handed over.</summary>
    public FoundLines SearchRequests(RequestLog own, SearchLogsRequest request, CancellationToken limit) =>
        new RequestSearch(request, limit).Run(List().Select(RequestLog.Of).OfType<RequestLog>().Prepend(own));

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

    /// <summary>Opens the files of a log, the oldest first.</summary>
    internal List<(LogPart Part, SafeFileHandle Handle)> Open(ReplicaLog log, long sinceMs)
    {
        var files = new List<(LogPart, SafeFileHandle)>();
        _files.EnterReadLock();
        Try(() => files.AddRange(log.ListParts().Where(part => part.LastNs >= sinceMs * Million).Reverse()
            .Select(part => (part, part.Open()))));
        _files.ExitReadLock();
        return files;
    }

    /// <summary>Returns an empty directory for a log that another node sends.</summary>
    internal string BeginArrival()
    {
        Directory.CreateDirectory(directory, (UnixFileMode)0b111_000_000);
        if (Directory.Exists(Arriving))
            Directory.Delete(Arriving, recursive: true);
        return Directory.CreateDirectory(Arriving).FullName;
    }

    /// <summary>Puts the arrived log into the archive. It replaces an earlier copy unless that is newer.</summary>
    internal void EndArrival(string name, DateTime ended)
    {
        var target = Path.Combine(directory, name);
        if (Directory.GetLastWriteTimeUtc(target) > ended)
            return;
        _files.EnterWriteLock();
        Try(() =>
        {
            if (Directory.Exists(target))
                Directory.Delete(target, recursive: true);
            Directory.Move(Arriving, target);
            Directory.SetLastWriteTimeUtc(target, ended);
        });
        _files.ExitWriteLock();
        _hasNews = true;
    }

    /// <summary>The archive takes at most a tenth of the room that the disk would have without it.</summary>
    internal long FindRoom(long usedBytes) =>
        Math.Min(bytesMost, (new DriveInfo(directory).AvailableFreeSpace + usedBytes) / 10);

    private IEnumerable<LogLine> Read(ReplicaLog log, long sinceMs)
    {
        var files = Open(log, sinceMs).Select(file => (file.Handle, file.Part.IsSegment));
        return LogReader.ReadEnded(files, sinceMs * Million).Select(entry => new LogLine
        {
            ReplicaId = log.ReplicaId, ReplicaName = $"{log.Service}.{log.Slot}", TimeNs = entry.TimeNs,
            Stderr = entry.Stderr, Text = UnsafeByteOperations.UnsafeWrap(entry.Text),
        });
    }

    internal IEnumerable<ReplicaLog> List() => !Directory.Exists(directory) ? []
        : Directory.EnumerateDirectories(directory).Select(ReplicaLog.InArchive).OfType<ReplicaLog>();

    internal static DateTime EndOf(ReplicaLog log) => Directory.GetLastWriteTimeUtc(log.Directory);

    // Each service gets an equal share, so that one that logs much displaces only its own logs.
    private List<ReplicaLog> ChooseKept(IEnumerable<ReplicaLog> logs)
    {
        var sized = logs.OrderByDescending(EndOf).GroupBy(log => (log.Stack, Subjects.JobOf(log.Service)))
            .SelectMany(Measure).OrderBy(entry => entry.OfService).ToList();
        var room = FindRoom(sized.Sum(entry => entry.Bytes));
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
