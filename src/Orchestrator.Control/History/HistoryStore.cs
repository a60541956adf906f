using Google.Protobuf;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;
using Orchestrator.Model;

namespace Orchestrator.Control.History;

/// <summary>The history of this server. No failure leaves this class as an exception, because the cluster must work
/// without its history. A damaged file is put aside, and the other servers fill the gap in answers.</summary>
public sealed class HistoryStore(string directory, ILogger logger) : IAsyncDisposable
{
    // The Raft log needs the rest of the disk.
    private const long FreeLeast = 512 << 20;
    private const int Malformed = 1, Corrupt = 11, NoDatabase = 26, WaitingMost = 100;

    private readonly string _path = Path.Combine(directory, "history.db");
    private readonly TaskFactory _turns = new(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
    private HistoryDatabase? _database;
    private string _problem = "";
    private int _waiting;
    private bool _isClosed;

    public async Task<StoreHistoryResponse> StoreAsync(HistoryBatch batch)
    {
        var answer = new StoreHistoryResponse();
        var problem = await UseAsync(() =>
        {
            var disk = new DriveInfo(directory);
            answer.Disks.Add(
                new DiskFacts { Path = directory, TotalBytes = disk.TotalSize, FreeBytes = disk.AvailableFreeSpace });
            if (disk.AvailableFreeSpace < FreeLeast)
                throw new IOException($"its disk has less than {Amount.Bytes(FreeLeast)} free");
            Write(Open(), batch);
        });
        return new(answer) { Problem = problem.FirstOrDefault("") };
    }

    public async Task<MetricSeries> ReadAsync(ReadMetricsRequest request)
    {
        var series = new MetricSeries { StepMs = request.StepMs };
        series.Warnings.Add(await UseAsync(() => series.Points.Add(Open().Metrics.Read(request))));
        return series;
    }

    public async Task<ClusterEvents> ListAsync(ListEventsRequest request)
    {
        var found = new ClusterEvents();
        found.Warnings.Add(await UseAsync(() => found.Events.Add(Open().Events.List(request))));
        return found;
    }

    public async ValueTask DisposeAsync()
    {
        _isClosed = true;
        await _turns.StartNew(Close);
    }

    private static void Write(HistoryDatabase database, HistoryBatch batch)
    {
        database.Run("BEGIN");
        if (batch.Usage.Count > 0 && database.Metrics.CloseSteps(batch.AtMs))
            database.Events.RemoveOld(batch.AtMs);
        database.Metrics.Add(batch);
        foreach (var happened in batch.Events)
            database.Events.Add(happened);
        database.Run("COMMIT");
    }

    private HistoryDatabase Open()
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        if (_database is null)
            (_database = new(_path)).Open();
        return _database;
    }

    /// <returns>Nothing, or the reason of a failure.</returns>
    private async Task<string[]> UseAsync(Action work)
    {
        string[] problem = Interlocked.Increment(ref _waiting) > WaitingMost ? ["its history is too slow"]
            : await _turns.StartNew(() => Try(work));
        Interlocked.Decrement(ref _waiting);
        return problem;
    }

    private string[] Try(Action work)
    {
        try
        {
            work();
            return [];
        }
        catch (Exception e) when (e is SqliteException or SystemException)
        {
            if (_problem != e.Message)
                logger.LogWarning("the history in {Path} does not work: {Reason}", _path, _problem = e.Message);
            Close();
            return [e.Message, .. NeedsNewFile(e) ? Try(PutAside) : []];
        }
    }

    // A file at its size limit cannot even complete the step after which old ones would be removed.
    private bool NeedsNewFile(Exception e) => e is InvalidProtocolBufferException
        or SqliteException { SqliteErrorCode: Malformed or Corrupt or NoDatabase }
        || (e is SqliteException && new FileInfo(_path) is { Exists: true, Length: > 1000 << 20 });

    private void PutAside()
    {
        File.Delete($"{_path}-wal");
        File.Delete($"{_path}-shm");
        File.Move(_path, $"{_path}.damaged", overwrite: true);
    }

    private void Close()
    {
        _database?.Dispose();
        _database = null;
    }
}
