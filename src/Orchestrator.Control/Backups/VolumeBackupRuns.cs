using System.Collections.Concurrent;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Store;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Backups;

/// <summary>Makes the backups of groups of volumes for the loop and for users. No volume is in two at once.</summary>
internal sealed class VolumeBackupRuns(LeaderWork work)
{
    private readonly ConcurrentDictionary<string, bool> _running = new(StringComparer.Ordinal);

    private DateTimeOffset Now => work.Clock.GetUtcNow();

    /// <summary>Keeps other backups of the volumes from starting until the result is disposed.</summary>
    /// <exception cref="RpcException">A backup of one of them is running.</exception>
    public IDisposable Reserve(IReadOnlyList<VolumeSchedule> group) => TryReserve(group) ?? throw Refusals.Precondition(
        $"a backup of volume {VolumeSchedules.NameOf(group[0])} is running; try again when it has ended");

    public bool IsRunning(VolumeSchedule schedule) => _running.ContainsKey(VolumeSchedules.NameOf(schedule));

    public IDisposable? TryReserve(IReadOnlyList<VolumeSchedule> group)
    {
        var names = group.Select(VolumeSchedules.NameOf).TakeWhile(name => _running.TryAdd(name, true)).ToList();
        var reservation = new Reservation(_running, names);
        if (names.Count == group.Count)
            return reservation;
        reservation.Dispose();
        return null;
    }

    /// <summary>Makes the backups, and records their results in the state.</summary>
    /// <returns>The last report of the first volume.</returns>
    public async Task<ClusterBackupReport> MakeAndRecordAsync(
        IReadOnlyList<VolumeSchedule> group, CancellationToken cancellation, MomentSeat? seat = null)
    {
        var before = work.Store.State;
        var reports = await MakeAsync(group, isFirst: false, cancellation, seat);
        if (reports[0][0] is { Error.Length: > 0, Bytes: 0 } && WasDisturbed(group, before))
            reports = await MakeAsync(group, isFirst: false, cancellation);
        await RecordAsync(group.Zip(reports));
        return reports[0][^1];
    }

    public async Task RecordAsync(IEnumerable<(VolumeSchedule, IReadOnlyList<ClusterBackupReport>)> results)
    {
        var operations = new List<Operation>();
        foreach (var (schedule, reports) in results)
        {
            operations.AddRange(reports.Select(report => VolumeSchedules.Report(schedule, report)));
            if (schedule is { Doubtful: true, Incremental: true } && reports[0].Error.Length == 0)
                operations.Add(VolumeSchedules.SetDoubt(schedule, isDoubtful: false));
        }
        if (operations.Count > 0)
            await work.Proposals.ProposeAsync(operations, work.Lost);
    }

    /// <param name="isFirst">True if the first schedule is refused unless its backup succeeds.</param>
    /// <returns>The reports of each volume, as <see cref="BackupReports.Of"/> describes them.</returns>
    public async Task<List<IReadOnlyList<ClusterBackupReport>>> MakeAsync(
        IReadOnlyList<VolumeSchedule> group, bool isFirst, CancellationToken cancellation, MomentSeat? seat = null)
    {
        var (now, owned, parts) = (Now, new List<IDisposable?>(), new List<VolumeBackup>());
        var requests = group.Select(s => new SnapshotVolumeRequest { Name = s.Volume, Node = s.Node, Stop = s.Stop });
        var changes = new VolumeProposals(work.Settings.Proposals, work, Actors.Leader);
        var snapshot = new JointSnapshot(work, changes, [.. requests])
        {
            KnownOf = index => parts[index].Known, Seat = seat,
        };
        var backup = new GroupBackup(parts, snapshot.ReadAsync);
        var lastUses = FindLastUses(work.Store.State, group);
        seat?.Uncounted = backup.AwaitUncountedAsync;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, work.Lost);
        try
        {
            foreach (var sleeper in group.Select(each => BackupCommands.FindSleeper(work.Store.State, each)))
                owned.Add(sleeper is null ? null : await work.Sessions.Sleep.KeepAwakeAsync(sleeper, stop.Token));
            parts.AddRange(group.Select((each, index) => PartOf(each, now, isFirst && index == 0, seat)));
            await backup.MakeAsync(stop.Token, work.Lost);
            return [.. parts.Zip(lastUses, SuccessOf)];
        }
        catch (Exception e) when (!stop.IsCancellationRequested && e is not NotLeaderException)
        {
            // Every failure becomes a report, because an exception would end the other backups, too.
            return [.. group.Select((each, index) => FailureOf(each, backup.IsStored ? parts[index] : null, e))];
        }
        finally
        {
            seat?.Uncounted = wait => wait;
            owned.Concat(parts).Append(seat).ToList().ForEach(each => each?.Dispose());
        }
    }

    // A node reads an unused volume without a copy, which fails if a writer starts. That is usual after a restore.
    // A backup that stops the replicas is not repeated, because each attempt is an outage.
    private bool WasDisturbed(IReadOnlyList<VolumeSchedule> group, ClusterState before)
    {
        var saved = new SavedData(work.Store.State);
        return !group.Any(each => each.Stop) && group.Any(each => saved.HasNewWriter(each, before));
    }

    // They are taken before the files are read, so that a use during the backup leads to another one.
    private static List<ulong> FindLastUses(ClusterState state, IReadOnlyList<VolumeSchedule> group)
    {
        var saved = state.FormatLevel >= FormatLevel.Eighth ? new SavedData(state) : null;
        return [.. group.Select(schedule => saved?.Find(schedule)?.LastUse ?? 0)];
    }

    private static IReadOnlyList<ClusterBackupReport> SuccessOf(VolumeBackup part, ulong lastUse) => BackupReports.Of(
        new ClusterBackupReport(ReportOf(part.At, part.Name, part.Bytes))
        {
            NeededBytes = part.NeededBytes, LastUse = lastUse,
        },
        part.Problem);

    private VolumeBackup PartOf(VolumeSchedule schedule, DateTimeOffset now, bool isFirst, MomentSeat? seat) =>
        new VolumeBackup(work.Store.State.Cluster!, schedule, BackupSecrets.Of(schedule, work.Key()), now)
        {
            IsFirst = isFirst, ReadAhead = new VolumeAhead(work, schedule.Volume, schedule.Node).ReadAsync,
            RunCommand = BackupCommands.For(work.Store.State, schedule, work.Streams) is { } commands
                ? commands.RunAsync : null,
            Seat = seat, Peers = KeptPeriods.PeersOf(work.Store.State, schedule),
            Kept = [.. DataSaves.Kept(work.Store.State, now.ToUnixTimeMilliseconds()).Select(saved => saved.Backup)],
        };

    // The report names the last attempt that was stored, so that the next backup deletes it. The pause before the next
    // attempt begins now, even if this one has taken hours.
    private IReadOnlyList<ClusterBackupReport> FailureOf(VolumeSchedule schedule, VolumeBackup? stored, Exception e)
    {
        var report = ReportOf(Now, stored?.Name ?? schedule.Record.Failed?.Name ?? "", stored?.Bytes ?? 0);
        report.Error = e is RpcException refusal ? refusal.Status.Detail : e.Message;
        return [report];
    }

    private static ClusterBackupReport ReportOf(DateTimeOffset at, string name, long bytes) => new ClusterBackupReport
    {
        AtMs = at.ToUnixTimeMilliseconds(), Server = Environment.MachineName, Name = name, Bytes = bytes,
    };

    private sealed class Reservation(ConcurrentDictionary<string, bool> running, List<string> names) : IDisposable
    {
        public void Dispose() => names.ForEach(name => running.TryRemove(name, out _));
    }
}
