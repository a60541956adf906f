using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Backups;

namespace Orchestrator.Cli.Volumes;

/// <summary>Implements <c>orc volume backup</c>, which uses the scheduled backups of volumes.</summary>
internal static class VolumeBackupCommands
{
    private const string VolumeText =
        "STACK_NAME, STACK/NAME or the path of a bind mount; add @NODE if the volume is on several nodes";

    public static Command Create(Shell shell) => new("backup", "Back volumes up regularly, and restore them")
    {
        new VolumeScheduleCommand().Create(shell), Now(shell), List(shell), Verify(shell), Restore(shell),
        new ExtractCommand().Create(shell),
    };

    public static Argument<string> Volume() => new("VOLUME") { Description = VolumeText };

    public static Option<bool> SkipDamaged() =>
        Flag.Switch("--skip-damaged", "leave out the files that a damaged incremental backup has lost");

    public static VolumeScheduleName NameOf(string text) =>
        text.LastIndexOf('@') is var at && at > text.LastIndexOf('/')
        ? new() { Volume = text[..at], Node = text[(at + 1)..] } : new() { Volume = text };

    private static Command Now(Shell shell)
    {
        var volume = Volume();
        return shell.On(
            new Command("now", "Make a backup now, with the settings of the schedule") { volume },
            async (session, parse, cancellation) => VolumeScheduleCommand.Show(
                session,
                await session.Api.BackupVolumeAsync(
                    NameOf(parse.GetRequiredValue(volume)), cancellationToken: cancellation)));
    }

    private static Command List(Shell shell)
    {
        var volume = new Argument<string?>("VOLUME") { Description = VolumeText, Arity = ArgumentArity.ZeroOrOne };
        return shell.OnList(
            new Command("ls", "List the schedules of all volumes, or the backups of one") { volume },
            async (session, parse, cancellation) =>
        {
            var name = NameOf(parse.GetValue(volume) ?? "");
            var answer = await session.Api.ListVolumeBackupsAsync(name, cancellationToken: cancellation);
            return session.Show(
                () => JsonOutput.Of(answer),
                () => name.Volume.Length > 0 ? Backups(answer, session.Time) : Schedules(answer, session.Time));
        });
    }

    private static Argument<string?> Backup() =>
        new("BACKUP") { Description = "name of a backup; default: the newest", Arity = ArgumentArity.ZeroOrOne };

    private static Command Verify(Shell shell)
    {
        var (volume, backup) = (Volume(), Backup());
        return shell.On(
            new Command("verify", "Read a whole backup to check that it can be restored") { volume, backup },
            async (session, parse, cancellation) =>
        {
            var request = new VerifyVolumeBackupRequest
            {
                Schedule = NameOf(parse.GetRequiredValue(volume)), Backup = parse.GetValue(backup) ?? "",
            };
            using var call = session.Api.VerifyVolumeBackup(request, cancellationToken: cancellation);
            await new TransferView(session, request.Schedule.Volume).ShowAsync(call.ResponseStream, cancellation);
            return ExitCode.Done;
        });
    }

    private static Command Restore(Shell shell)
    {
        var (volume, backup) = (Volume(), Backup());
        var to = Flag.Text("--to", "VOLUME", "write the files into this volume instead");
        var node = Flag.Text("--node", "NODE", "target node, if the volume is new or its node is lost");
        var stop = Flag.Switch("--stop", "stop the replicas that use the volume meanwhile");
        var together = Flag.Switch("--together", "also restore the stack's other volumes of that moment");
        var alone = Flag.Switch("--alone", "restore only this volume, although others were saved with it");
        var skipDamaged = SkipDamaged();
        var command = new Command("restore", "Replace the files of a volume with a backup")
        {
            volume, backup, to, node, stop, together, alone, skipDamaged,
        };
        RestoreVolumeBackupRequest RequestOf(ParseResult parse) => new RestoreVolumeBackupRequest
        {
            Schedule = NameOf(parse.GetRequiredValue(volume)), Backup = parse.GetValue(backup) ?? "",
            To = parse.GetValue(to) ?? "", Node = parse.GetValue(node) ?? "", Stop = parse.GetValue(stop),
            Together = parse.GetValue(together), Alone = parse.GetValue(alone),
            SkipDamaged = parse.GetValue(skipDamaged),
        };
        Task DryRunAsync(DryRun dryRun, ParseResult parse) =>
            dryRun.AskAsync(api => api.RestoreVolumeBackupAsync, RequestOf(parse));
        return shell.OnDestructive(command, DryRunAsync, async (session, parse, cancellation) =>
        {
            var request = RequestOf(parse);
            if (request is { Together: false, Alone: false, To: "" }
                && session.Streams is { CanAsk: true, IsInCi: false })
                request.Together = await AskForSetAsync(session, request, cancellation);
            using var call = session.Api.RestoreVolumeBackup(request, cancellationToken: cancellation);
            await new TransferView(session, parse.GetValue(to) ?? request.Schedule.Volume)
                .ShowAsync(call.ResponseStream, cancellation);
            return ExitCode.Done;
        });
    }

    /// <returns>True if other volumes belong to the backup, and the user has agreed to restore them, too.</returns>
    private static async Task<bool> AskForSetAsync(
        Session session, RestoreVolumeBackupRequest request, CancellationToken cancellation)
    {
        var dryRun = new DryRun(session, cancellation);
        await dryRun.AskAsync(
            api => api.RestoreVolumeBackupAsync, new RestoreVolumeBackupRequest(request) { Together = true });
        if (dryRun.Result.Steps.Where(step => step.Kind == "volume").ToList() is not [_, _, ..] volumes)
            return false;
        foreach (var step in volumes)
            session.Error.WriteLine(Text.OneLine($"will restore volume {step.Name} {step.Detail}"));
        await ConsentOptions.ConfirmAsync(session, "They were saved together. Restore all of them?", cancellation);
        return true;
    }

    private static Table Backups(ListVolumeBackupsResponse answer, TimeProvider time)
    {
        var table = new Table("BACKUP", "MADE");
        foreach (var backup in answer.Backups)
            table.Add(
                backup.Name, $"{Text.Age(backup.AtMs, time)} ago{(backup.IsForeign ? " by another cluster" : "")}"
                    + (backup.IsGone ? ", gone: its snapshot was deleted" : ""));
        foreach (var backup in answer.Earlier)
            table.Add(backup.Name, $"{Text.Age(backup.AtMs, time)} ago of the removed {backup.Schedule}");
        return table;
    }

    private static Table Schedules(ListVolumeBackupsResponse answer, TimeProvider time)
    {
        var table = new Table("VOLUME", "TIMES", "KEPT", "LAST", "PLACE", "PROBLEM");
        foreach (var (name, record) in answer.Schedules.Select(s => (VolumeSchedules.NameOf(s), s.Record)))
            table.Add(
                name, record.Plan.Schedule, KeptPeriods.Describe(record.Plan),
                record.Done is { } done ? $"{Text.Age(done.AtMs, time)} ago" : "", record.Plan.Place,
                record.Failed?.Error ?? "");
        foreach (var name in answer.Unscheduled)
            table.Add(name, "never", "", "", "", "");
        return table;
    }
}
