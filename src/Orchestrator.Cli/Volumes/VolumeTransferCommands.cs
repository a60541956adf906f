using System.CommandLine;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Backups;
using Orchestrator.Cli.Backups;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Oci.Archives;

namespace Orchestrator.Cli.Volumes;

/// <summary>Implements the commands that move, save and restore volumes of the cluster.</summary>
internal static class VolumeTransferCommands
{
    private const int HeadBytes = 16;

    public static Command Move(Shell shell)
    {
        var (volume, stop) = (Volume(), Stop());
        var to = new Argument<string>("NODE") { Description = "hostname or id of the new node" };
        var from = Flag.Text("--from", "NODE", "present node, if the volume is on several nodes");
        var consent = new ConsentOptions();
        var command = new Command("move", "Move a volume to another node, together with the replicas that use it")
        {
            volume, to, from, stop,
        };
        consent.AddTo(command);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var name = parse.GetRequiredValue(volume);
            var request = new MoveVolumeRequest { Name = name, To = parse.GetRequiredValue(to), From = parse.GetValue(from) ?? "", Stop = parse.GetValue(stop) };
            return await consent.CallAsync(session, parse, request.Accept, async () =>
            {
                using var call = session.Api.MoveVolume(request, cancellationToken: cancellation);
                await new TransferView(session, name).ShowAsync(call.ResponseStream, cancellation);
                return ExitCode.Done;
            }, cancellation);
        });
    }

    public static Command Snapshot(Shell shell)
    {
        var (volume, node, stop) = (Volume(), Node(), Stop());
        var file = new Option<string?>("--output", "-o")
        {
            Description = "output file; - is standard output",
            HelpName = "FILE|-",
        };
        return shell.On(
            new Command("snapshot", "Save a volume as a tar archive, with owners, modes, links and attributes")
            { volume, file, node, stop }, async (session, parse, cancellation) =>
        {
            var target = parse.GetValue(file)
                ?? (session.Streams.Terminal
                ? throw new RefusedException(
                    "refused to write a tar to the terminal; name a file with -o FILE", ExitCode.Usage) : "-");
            var name = parse.GetRequiredValue(volume);
            using var call = session.Api.SnapshotVolume(new SnapshotVolumeRequest { Name = name, Node = parse.GetValue(node) ?? "", Stop = parse.GetValue(stop) }, cancellationToken: cancellation);
            var sum = target == "-" ? await ReceiveAsync(call.ResponseStream, session.Streams.RawOut, cancellation) : await ReceiveAsync(call.ResponseStream, target, cancellation);
            session.Error.WriteLine($"{name}: {TransferView.Words(sum)}{(sum.FrozenMs > 0 ? string.Create(CultureInfo.InvariantCulture, $"; its containers stood still for {sum.FrozenMs / 1000.0:0.0##} s") : "")}");
            return ExitCode.Done;
        });
    }

    public static Command Restore(Shell shell)
    {
        var (volume, node, stop) = (Volume(), Node(), Stop());
        var file = new Argument<string?>("FILE")
        {
            Description = "archive from `orc volume snapshot`, or a scheduled backup; - is standard input",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var password = BackupCommand.PasswordFile();
        var at = Flag.Text("--at", "TIME|AGE|SNAPSHOT", "instead of FILE: a snapshot of a volume with a standby");
        var to = Flag.Text("--to", "VOLUME", "with --at: put the files into another volume");
        var command = new Command("restore", "Replace the data of a volume with an archive or a snapshot")
        {
            volume, file, at, to, node, stop, password,
        };
        SnapshotVolumeRequest StartOf(ParseResult parse) => new SnapshotVolumeRequest
        {
            Name = parse.GetRequiredValue(volume), Node = parse.GetValue(node) ?? "", Stop = parse.GetValue(stop),
        };
        RewindVolumeRequest? FindRewind(ParseResult parse) =>
            (parse.GetValue(file), parse.GetValue(at), parse.GetValue(to)) switch
            {
                (not null, null, null) => null,
                (null, { } time, var other) => StandbyCommands.ReadRewind(StartOf(parse), time, other ?? ""),
                _ => throw new RefusedException("give either a FILE or --at; --to needs --at", ExitCode.Usage),
            };
        Task DryRunAsync(DryRun dryRun, ParseResult parse) => FindRewind(parse) is { } rewind
            ? dryRun.AskAsync(api => api.RewindVolumeAsync, rewind)
            : ListRestoreAsync(dryRun, StartOf(parse), parse.GetValue(file)!);
        return shell.OnDestructive(command, DryRunAsync, (session, parse, cancellation) =>
            FindRewind(parse) is { } rewind ? StandbyCommands.RewindAsync(session, rewind, cancellation)
                : RestoreAsync(session, StartOf(parse), parse.GetValue(file)!, parse.GetValue(password), cancellation));
    }

    private static async Task ListRestoreAsync(DryRun dryRun, SnapshotVolumeRequest start, string path)
    {
        // A file that cannot be opened fails the dry run, too.
        await using var tar = OpenArchive(path);
        await dryRun.AskAsync(api => api.RestoreVolumeAsync, new RestoreVolumeRequest { Start = start });
    }

    /// <summary>Returns null for the standard input.</summary>
    private static FileStream? OpenArchive(string path)
    {
        if (path.EndsWith("Z.restic", StringComparison.Ordinal))
            throw new RefusedException(
                $"{path} has only the id of a snapshot; get its files with `restic dump ID volume.tar >volume.tar`, "
                + "and restore that archive", ExitCode.Usage);
        return path == "-" ? null : File.OpenRead(path);
    }

    private static async Task<int> RestoreAsync(
        Session session, SnapshotVolumeRequest start, string path, string? password, CancellationToken cancellation)
    {
        await using var tar = OpenArchive(path);
        var input = tar ?? session.Streams.In;
        using var backup = password is not null || (tar is { CanSeek: true } && VolumeBackupFile.IsOne(tar))
            ? VolumeBackupFile.Open(input, await BackupCommand.ReadPasswordAsync(session, password, cancellation))
            : null;
        var size = backup is null && tar is { CanSeek: true } && !IsCompressed(tar) ? tar.Length : 0;
        await RestoreAsync(session, start, backup?.Tar ?? ArchiveCompression.Decompress(input), size, cancellation);
        return ExitCode.Done;
    }

    private static bool IsCompressed(FileStream file)
    {
        var head = new byte[HeadBytes];
        RandomAccess.Read(file.SafeFileHandle, head, 0);
        return ArchiveCompression.IsCompressed(head);
    }

    /// <param name="size">The size of the tar, or 0 if it is unknown.</param>
    public static async Task RestoreAsync(
        Session session, SnapshotVolumeRequest start, Stream tar, long size, CancellationToken cancellation)
    {
        using var call = session.Api.RestoreVolume(cancellationToken: cancellation);
        await call.RequestStream.WriteAsync(new RestoreVolumeRequest { Start = start }, cancellation);
        var shown = new TransferView(session, start.Name).ShowAsync(call.ResponseStream, cancellation);
        await SendAsync(call.RequestStream, tar, size, shown, cancellation);
        await shown;
    }

    private static async Task<VolumeSum> ReceiveAsync(
        IAsyncStreamReader<VolumeData> data, string path, CancellationToken cancellation)
    {
        using var file = new AtomicFile(path, AtomicFile.Usual, path + ".part");
        var sum = await ReceiveAsync(data, file.Content, cancellation);
        file.Commit();
        return sum;
    }

    private static async Task<VolumeSum> ReceiveAsync(IAsyncStreamReader<VolumeData> data, Stream output, CancellationToken cancellation)
    {
        VolumeSum? sum = null;
        await foreach (var piece in data.ReadAllAsync(cancellation))
        {
            await output.WriteAsync(piece.Tar.Memory, cancellation);
            sum = piece.Sum ?? sum;
        }
        return sum ?? throw new RefusedException("the server ended the tar of the volume before it was complete");
    }

    // Sends the tar of a volume to the server. The server may refuse the request before it has all data. Sending then
    // stops at once, so that the user sees the server's message.
    private static async Task SendAsync(IClientStreamWriter<RestoreVolumeRequest> stream, Stream tar, long size, Task shown, CancellationToken cancellation)
    {
        try
        {
            await stream.WriteAsync(new RestoreVolumeRequest { Data = new VolumeData { SizeBytes = size } }, cancellation);
            var buffer = new byte[Bursts.PieceBytes];
            while (!shown.IsCompleted && await tar.ReadAsync(buffer, cancellation) is var read and > 0)
                await stream.WriteAsync(new RestoreVolumeRequest { Data = new VolumeData { Tar = ByteString.CopyFrom(buffer, 0, read) } }, cancellation);
            await stream.WriteAsync(new RestoreVolumeRequest { Data = new VolumeData { End = true } }, cancellation);
            await stream.CompleteAsync();
        }
        catch (Exception e) when (e is RpcException or InvalidOperationException)
        {
            await shown;
            throw;
        }
    }

    public static Argument<string> Volume() => new("VOLUME")
    {
        Description = "volume of the cluster: STACK_NAME or STACK/NAME",
    };

    public static Option<string?> Node() => Flag.Text(
        "--node", "NODE", "node of the volume, if it is on several nodes; for a restore also the target node");

    public static Option<bool> Stop() => Flag.Switch(
        "--stop", "stop the replicas that use the volume meanwhile; a snapshot then needs no space for a copy");
}
