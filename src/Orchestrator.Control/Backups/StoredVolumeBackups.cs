using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Backups;

/// <summary>Lists the backups of a volume in the place of its schedule, and restores one of them.</summary>
internal sealed class StoredVolumeBackups(
    ReplicatedStore store, Proposals proposals, VolumeTransfers transfers, Func<DataKey> key, TimeProvider time)
{
    private const int PieceBytes = 256 << 10;

    private static readonly TimeSpan s_silence = TimeSpan.FromMinutes(2);

    public async Task<ListVolumeBackupsResponse> ListAsync(
        VolumeScheduleName name, Caller caller, CancellationToken cancellation)
    {
        var state = await store.ReadAsync(caller, cancellation);
        if (name.Volume.Length == 0)
            return Overview(state);
        var schedule = VolumeScheduling.Find(state, name.Volume, name.Node);
        using var place = await OpenAsync(schedule, cancellation);
        var names = await NamesAsync(schedule, place, cancellation);
        return new()
        {
            Schedules = { VolumeScheduling.WithoutSecrets(schedule) },
            Backups =
            {
                names.Select(n => new StoredBackup { Name = n, AtMs = BackupNames.TimeOf(n).ToUnixTimeMilliseconds() }),
            },
        };
    }

    // The file is opened before replicas are stopped, so that a wrong password stops nothing.
    public Task RestoreAsync(
        RestoreVolumeBackupRequest request, IServerStreamWriter<VolumeProgress> responses, Caller caller,
        CancellationToken cancellation) => UseAsync(request.Schedule, request.Backup, async (schedule, name, tar) =>
    {
        await responses.WriteAsync(new() { Step = $"gets the files of {name}" }, cancellation);
        var target = new SnapshotVolumeRequest
        {
            Name = request.To.Length > 0 ? request.To : schedule.Volume,
            Node = request.Node.Length > 0 || request.To.Length > 0 ? request.Node : schedule.Node,
            Stop = request.Stop,
        };
        await transfers.RestoreAsync(target, ReadAsync(name, tar, cancellation), responses, caller, cancellation);
    }, cancellation);

    /// <summary>Reads a backup to its end, so that damage and a wrong password show before a restore needs
    /// it.</summary>
    public Task VerifyAsync(
        VerifyVolumeBackupRequest request, IServerStreamWriter<VolumeProgress> responses,
        CancellationToken cancellation) => UseAsync(request.Schedule, request.Backup, async (_, name, tar) =>
    {
        var check = new TarCheck(tar);
        while (await WithinAsync(name, _ => Task.FromResult(check.ReadOn()), cancellation))
            await responses.WriteAsync(new() { Step = $"reads {name}", Bytes = check.Sum.Bytes }, cancellation);
        await responses.WriteAsync(new() { Step = $"can be restored from {name}", Sum = check.Sum }, cancellation);
    }, cancellation);

    /// <summary>Opens the wanted or the newest backup of a volume while <paramref name="use"/> runs.</summary>
    private async Task UseAsync(
        VolumeScheduleName? volume, string wanted, Func<VolumeSchedule, string, Stream, Task> use,
        CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var schedule = VolumeScheduling.Find(store.State, volume?.Volume ?? "", volume?.Node ?? "");
        using var place = await OpenAsync(schedule, cancellation);
        var name = Choose(await NamesAsync(schedule, place, cancellation), wanted, schedule);
        if (BackupNames.IsIncremental(name))
        {
            await using var tar = await DumpAsync(schedule, place, name, cancellation);
            await use(schedule, name, tar);
            return;
        }
        await using var input = await WithinAsync(name, stop => place.ReadAsync(name, stop), cancellation);
        using var file = await DecryptAsync(schedule, name, input, cancellation);
        await use(schedule, name, file.Tar);
    }

    private Task<Stream> DumpAsync(
        VolumeSchedule schedule, IBackupPlace place, string name, CancellationToken cancellation) =>
        WithinAsync(name, stop =>
        {
            var secrets = BackupSecrets.Of(schedule, key());
            return new IncrementalBackup(place, schedule.Record.Plan, secrets, name)
            {
                RecordDoubt = () => RecordDoubtAsync(schedule, stop),
            }.ReadAsync(stop);
        }, cancellation);

    private async Task RecordDoubtAsync(VolumeSchedule schedule, CancellationToken cancellation)
    {
        // A restored cluster can read backups before it has their level, and older servers do not know the field.
        if (store.State.FormatLevel >= FormatLevel.Fourth)
            await proposals.CommitAsync(
                Actors.Leader, cancellation, VolumeSchedules.SetDoubt(schedule, isDoubtful: true));
    }

    private Task<VolumeBackupFile> DecryptAsync(
        VolumeSchedule schedule, string name, Stream input, CancellationToken cancellation) => WithinAsync(
        name, _ => Task.FromResult(VolumeBackupFile.Open(input, BackupSecrets.Of(schedule, key()).Password)),
        cancellation);

    private static ListVolumeBackupsResponse Overview(ClusterState state) => new()
    {
        Schedules = { state.Cluster!.VolumeSchedules.Select(VolumeScheduling.WithoutSecrets) },
        Unscheduled =
        {
            state.Volumes.Keys.Except(state.Cluster.VolumeSchedules.Select(s => s.Volume))
                .Order(StringComparer.Ordinal),
        },
    };

    private static string Choose(List<string> names, string wanted, VolumeSchedule schedule) =>
        names.Find(name => wanted.Length == 0 || name == wanted) ?? throw Refusals.NotFound(
            $"{schedule.Record.Plan.Place} has no backup {wanted}".TrimEnd()
            + $" of volume {schedule.Volume}; `orc volume backup ls {schedule.Volume}` lists the backups");

    private Task<IBackupPlace> OpenAsync(VolumeSchedule schedule, CancellationToken cancellation) => WithinAsync(
        schedule.Record.Plan.Place,
        _ => Task.FromResult(BackupPlaces.Open(schedule.Record.Plan, BackupSecrets.Of(schedule, key()))), cancellation);

    private async Task<List<string>> NamesAsync(
        VolumeSchedule schedule, IBackupPlace place, CancellationToken cancellation)
    {
        var names = BackupNames.OfVolume(schedule, store.State.Cluster!);
        var files = await WithinAsync(
            schedule.Record.Plan.Place, stop => place.ListAsync(names.Start, stop), cancellation);
        return [.. names.All(files, time.GetUtcNow())];
    }

    private static async IAsyncEnumerable<VolumeData> ReadAsync(
        string name, Stream tar, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var buffer = new byte[PieceBytes];
        Task<int> Read(CancellationToken _) =>
            Task.FromResult(tar.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false));
        while (await WithinAsync(name, Read, cancellation) is var read and > 0)
            yield return new() { Tar = ByteString.CopyFrom(buffer, 0, read) };
        yield return new() { End = true };
    }

    // The work runs on another thread, because a network file system may block it for ever.
    private static async Task<T> WithinAsync<T>(
        string subject, Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        try
        {
            return await Task.Run(() => work(cancellation), cancellation).WaitAsync(s_silence, cancellation);
        }
        catch (TimeoutException)
        {
            throw Refusals.Precondition($"{subject}: no answer within {s_silence.TotalMinutes:0} minutes");
        }
        catch (Exception e) when (BackupPlaces.IsFailure(e))
        {
            throw Refusals.Precondition($"{subject}: {e.Message}");
        }
    }
}
