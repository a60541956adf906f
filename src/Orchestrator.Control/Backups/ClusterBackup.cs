using System.IO.Pipelines;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Backups;

/// <summary>
/// Writes the state of the cluster into an encrypted backup. The cluster continues to work meanwhile.
/// </summary>
internal sealed class ClusterBackup(ReplicatedStore store, Proposals proposals, HeldKey key, TimeProvider time)
{
    public const int PasswordMin = 8;

    private const int MessageBytes = 64 << 10;

    public async Task WriteAsync(
        BackupClusterRequest request, IServerStreamWriter<BackupData> responses, Caller caller,
        CancellationToken cancellation)
    {
        if (request.Password.Length < PasswordMin)
            throw Refusals.Invalid($"the password of a backup needs at least {PasswordMin} characters");
        await store.ReadBarrierAsync(cancellation);
        var state = store.State;
        var dataKey = state.Cluster is { LockedKey.IsEmpty: false } ? null : key.For(state.Cluster).ToBytes();
        var pipe = new Pipe();
        var writing = Task.Run(() => Write(pipe.Writer, state, dataKey, request.Password), CancellationToken.None);
        await using var content = pipe.Reader.AsStream();
        var (buffer, report) = (new byte[MessageBytes], new ClusterBackupReport { Server = Environment.MachineName });
        report.AuthorityStep = state.Cluster?.AuthorityStep ?? 0;
        report.IsByHand = true;
        report.AtMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        for (int read; (read = await content.ReadAsync(buffer, cancellation)) > 0; report.Bytes += read)
            await responses.WriteAsync(new BackupData { Data = ByteString.CopyFrom(buffer, 0, read) }, cancellation);
        await writing;
        // `orc doctor` warns if the newest backup is old, so the time of this backup is recorded.
        await ReportAsync(report, caller, cancellation);
    }

    private async Task ReportAsync(ClusterBackupReport report, Caller caller, CancellationToken cancellation)
    {
        try
        {
            await proposals.ProposeAsync(
                new Operation { ReportBackup = new() { Backup = report } }, "", caller.Actor, cancellation);
        }
        catch (Exception e) when (e is NoRoomException or NotLeaderException or OutcomeUnknownException)
        {
            // The backup is complete, so it is no failure that its time cannot be recorded. People need backups even if
            // the cluster accepts no changes, for example because a disk is full.
        }
    }

    private void Write(PipeWriter writer, ClusterState state, byte[]? dataKey, string password)
    {
        try
        {
            using (var output = writer.AsStream(leaveOpen: true))
                BackupFile.Write(output, state, dataKey, password, time.GetUtcNow());
            writer.Complete();
        }
#pragma warning disable CA1031 // The reader of the pipe gets every error.
        catch (Exception e)
#pragma warning restore CA1031
        {
            writer.Complete(e);
        }
    }
}
