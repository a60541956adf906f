using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Control.Store;
using Orchestrator.Control.Store.Members;
using Orchestrator.Control.Store.Peers;
using Orchestrator.Control.Store.RaftLog;
using Orchestrator.Model.State;
using Orchestrator.Testing;

namespace Orchestrator.Tests.Control.Store.RaftLog;

/// <summary>A real log in a temporary directory, which is checked and opened as a server does it. Checkpoints come
/// only when the test moves the clock.</summary>
internal sealed class LogOnDisk : IAsyncDisposable
{
    private DurableLog? _durable;
    private LogParts? _parts;

    public LogOnDisk(string? root = null)
    {
        Root = (root is null ? Directory.CreateTempSubdirectory("orc-log-") : Directory.CreateDirectory(root)).FullName;
        File.WriteAllBytes(PathOf("members"), []);
    }

    public string Root { get; }

    public ManualTime Time { get; } = new ManualTime();

    public List<long> Applied { get; } = [];

    public DurableLog Durable => _durable ??= Open();

    public EntryLog Log => Durable.Log;

    public string PathOf(string name) => Path.Combine(Root, name);

    public Task AcceptAsync(long first, long term, params byte[][] payloads) =>
        Log.AcceptAsync(first, [.. payloads.Select(payload => new LoggedEntry(term, false, payload))]);

    public Task WriteSnapshotAsync(long index, long term) =>
        _parts!.Snapshots.WriteAsync(ClusterState.Empty, index, term, default);

    public async Task ApplyAsync(long index)
    {
        await Log.CommitAsync(index, default);
        await Log.WaitForApplyAsync(index, default);
    }

    /// <summary>Returns the entries after the snapshot.</summary>
    public List<(long Term, byte[] Payload)> Read()
    {
        using var files = Log.OpenFiles();
        var covered = Log.Snapshot?.Index ?? 0;
        return [.. Log.Range(covered + 1, (int)(Log.Last - covered))!.Select(entry => (entry.Term, entry.Read(files)))];
    }

    /// <summary>Copies the files as a killed server would leave them.</summary>
    public LogOnDisk Crash()
    {
        var copy = new LogOnDisk();
        foreach (var file in Directory.GetFiles(Root, "*", SearchOption.AllDirectories))
        {
            var target = copy.PathOf(Path.GetRelativePath(Root, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target, overwrite: true);
        }
        return copy;
    }

    public async Task CloseAsync()
    {
        if (_durable is not null)
            await _durable.DisposeAsync();
        _parts?.Witness.Dispose();
        _parts?.Snapshots.Dispose();
        (_durable, _parts) = (null, null);
    }

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        Directory.Delete(Root, recursive: true);
    }

    private DurableLog Open()
    {
        var snapshots = new SnapshotDirectory(PathOf("snapshots"));
        var witness = DataCheck.Run(Root, snapshots.Newest, PathOf("members"), NullLogger.Instance);
        _parts = new LogParts(PathOf("wal"), snapshots, witness, NoteAsync) { Time = Time };
        var log = new DurableLog(_parts, (snapshot, index, _) => WriteSnapshotAsync(index, snapshot.Term));
        // A server has seen each term of its entries.
        if (new VoteFile(PathOf("wal")) is { Term: 0 } vote)
            vote.Save(1000, null);
        return log;
    }

    private Task NoteAsync(EntryLog log, LoggedEntry entry, byte[] payload)
    {
        Applied.Add(entry.Place!.Index);
        return Task.CompletedTask;
    }
}
