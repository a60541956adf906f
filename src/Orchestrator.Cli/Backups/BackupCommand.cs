using System.CommandLine;
using System.Text;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Terminal;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Cli.Backups;

/// <summary>Implements <c>orc cluster backup</c>, which saves the state of the cluster in an encrypted file.</summary>
internal static class BackupCommand
{
    private const int PasswordBytesMax = 4096;
    private const string FileNamedNow = "to write a file of this name, run `orc cluster backup ./now`";

    public static Command Create(Shell shell)
    {
        var file = new NewFileArgument("FILE") { Description = "the backup; an existing file is replaced" };
        var password = PasswordFile();
        var command = new Command(
            "backup", "Save the whole state of the cluster, with its secrets and keys, in an encrypted file")
        {
            file, password, VerifyCommand.Create(shell), BackupScheduleCommand.Create(shell),
            CreateNow(shell), RehearseCommand.Create(shell),
        };
        return shell.On(command, (session, parse, cancellation) =>
            WriteAsync(session, parse.GetRequiredValue(file), parse.GetValue(password), cancellation));
    }

    // A user who adds --password-file wants a file called "now". The hidden option lets the error say so.
    private static Command CreateNow(Shell shell)
    {
        var password = new Option<string?>("--password-file") { Hidden = true };
        var command = new Command("now", "Make the backups of the schedule now") { password };
        return shell.On(command, async (session, parse, cancellation) =>
        {
            if (parse.GetValue(password) is not null)
                throw new RefusedException(
                    $"`now` runs the schedule, which has its own password; {FileNamedNow}", ExitCode.Usage);
            return await BackupScheduleCommand.TryRunNowAsync(session, cancellation) ? ExitCode.Done
                : throw new RefusedException(
                    $"the cluster has no schedule, which `orc cluster backup schedule` makes; {FileNamedNow}");
        });
    }

    private static async Task<int> WriteAsync(
        Session session, string target, string? passwordFile, CancellationToken cancellation)
    {
        var password = await ReadPasswordAsync(session, passwordFile, cancellation);
        using var call = session.Api.BackupCluster(new() { Password = password }, cancellationToken: cancellation);
        var bytes = await SaveAsync(call.ResponseStream, target, cancellation);
        session.Out.WriteLine($"{target}: {Amount.Bytes(bytes)}; `orcd server --restore` needs its password");
        return ExitCode.Done;
    }

    public static Option<string?> PasswordFile() => new("--password-file")
    {
        Description = "file with the password of the backup (default: typed, or from standard input)",
        HelpName = "FILE",
    };

    public static async Task<string> ReadPasswordAsync(
        Session session, string? file, CancellationToken cancellation) =>
        file is not null ? await ReadFileAsync(file, cancellation)
            : await HiddenLine.ReadAsync(session.Streams, "password of the backup: ", cancellation);

    // Saves the backup in a temporary file and renames it at the end. An old file with the target's name stays until
    // then, because it may be the only backup.
    private static async Task<long> SaveAsync(
        IAsyncStreamReader<BackupData> data, string target, CancellationToken cancellation)
    {
        using var file = new AtomicFile(target, draft: target + ".part");
        await foreach (var piece in data.ReadAllAsync(cancellation))
            await file.Content.WriteAsync(piece.Data.Memory, cancellation);
        var size = file.Content.Length;
        file.Commit();
        return size;
    }

    public static async Task<string> ReadFileAsync(string path, CancellationToken cancellation)
    {
        using var file = new StreamReader(path, Encoding.UTF8);
        var text = new char[PasswordBytesMax];
        var length = await file.ReadBlockAsync(text, cancellation);
        return new string(text, 0, length).TrimEnd('\r', '\n');
    }
}
