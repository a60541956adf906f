using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Orchestrator.Engine;
using Orchestrator.Engine.Volumes;
using Orchestrator.Execution;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.Volumes;

/// <summary>Reports the volumes and the replaced files of this node, and carries out the leader's orders for them. The
/// disk is read in a loop of its own, so that it delays no heartbeat.</summary>
/// <param name="volumes">The volumes of this machine.</param>
/// <param name="tiedFiles">Returns the single files that containers have changed.</param>
/// <param name="poolWantsRoom">Returns whether a copy for a standby waits for room.</param>
/// <param name="time">Paces the loop.</param>
/// <param name="logger">Gets the failures.</param>
internal sealed class NodeData(
    VolumeStore volumes, Func<IEnumerable<string>> tiedFiles, Func<bool> poolWantsRoom, TimeProvider time,
    ILogger logger)
{
    private const int StoredMost = 2000;
    private const long TendMs = 2000, ReadMs = 30_000;

    private readonly FileIdentities _identities = new FileIdentities(volumes);
    private readonly Channel<bool> _changed = Channel.CreateBounded<bool>(1);
    private Dictionary<string, long> _sizes = [];
    private volatile DataOrders _orders = new DataOrders();
    private volatile IReadOnlyList<StoredVolume> _stored = [];
    private volatile IReadOnlyList<ReplacedFiles> _replaced = [];
    private string? _problem;

    public IReadOnlyList<StoredVolume> Stored => _stored;

    public IReadOnlyList<ReplacedFiles> Replaced => _replaced;

    public void Apply(DataOrders orders)
    {
        volumes.ReplacedFiles.Deletable = orders.Deletable.ToHashSet(StringComparer.Ordinal);
        _orders = orders;
        NoteChange();
    }

    /// <summary>Forgets the orders of an earlier session, because a volume may have been lost since.</summary>
    public void BeginSession()
    {
        Apply(new DataOrders());
        _stored = [.. StoredVolumes.Named(volumes).Concat(StoredVolumes.Paths(volumes)).Take(StoredMost)];
    }

    public async Task RunAsync(CancellationToken stop)
    {
        // An earlier attempt may have subscribed.
        volumes.ReplacedFiles.Changed -= NoteChange;
        volumes.ReplacedFiles.Changed += NoteChange;
        for (var readMs = long.MinValue; ;)
        {
            var isDue = _changed.Reader.TryRead(out _) || time.NowMs() >= readMs + ReadMs;
            readMs = isDue ? time.NowMs() : readMs;
            await Task.Run(() => Tend(isDue), stop);
            using var pause = new TimeLimit(Tick.Until(TimeSpan.FromMilliseconds(TendMs), time), time, stop);
            await ((Task)_changed.Reader.WaitToReadAsync(pause.Token).AsTask())
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.ThrowIfCancellationRequested();
        }
    }

    private void NoteChange() => _changed.Writer.TryWrite(true);

    private void Tend(bool reads)
    {
        try
        {
            if (reads)
                Read();
            volumes.ReplacedFiles.Expire(poolWantsRoom());
            _problem = null;
        }
        catch (Exception e) when (e is IOException or ContainerException or UnauthorizedAccessException)
        {
            if (_problem != e.Message)
                logger.LogWarning("the volumes of this node cannot be tended: {Reason}", _problem = e.Message);
        }
    }

    private void Read()
    {
        foreach (var ordered in _orders.Identities.Where(ordered => ordered.Identity is not null))
            _identities.Write(ordered);
        _stored =
        [
            .. StoredVolumes.Named(volumes).Concat(StoredVolumes.Paths(volumes))
                .Concat(tiedFiles().Select(_identities.Find).OfType<StoredVolume>()).Take(StoredMost),
        ];
        var records = volumes.ReplacedFiles.List().TakeLast(StoredMost).ToList();
        // Measuring can take long, so the files are listed before that.
        _replaced = records.ConvertAll(Describe);
        _sizes = records.Where(record => !record.IsSnapshot).ToDictionary(
            record => record.Id, record => _sizes.TryGetValue(record.Id, out var bytes) ? bytes : Measure(record.Id));
        _replaced = records.ConvertAll(Describe);
    }

    private long Measure(string id)
    {
        try
        {
            return FileTree.SizeBytes(volumes.ReplacedFiles.PathOf(id));
        }
        catch (Exception e) when (e is IOException or ContainerException)
        {
            return 0;
        }
    }

    private ReplacedFiles Describe(ReplacedRecord record) => new ReplacedFiles
    {
        Id = record.Id, Volume = record.Volume, ReplacedMs = record.AtMs, Reason = record.Reason,
        Identity = FileIdentities.IdentityOf(record.Stamp), SizeBytes = _sizes.GetValueOrDefault(record.Id),
        IsPart = record.IsPart, IsSnapshot = record.IsSnapshot,
    };
}
