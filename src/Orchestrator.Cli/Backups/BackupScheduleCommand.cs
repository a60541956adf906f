using System.CommandLine;
using System.Globalization;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Model;
using Orchestrator.Model.Backups;

namespace Orchestrator.Cli.Backups;

/// <summary>Implements <c>orc cluster backup schedule</c>, which makes the cluster create backups regularly.</summary>
internal static class BackupScheduleCommand
{
    public static Command Create(Shell shell)
    {
        var place = new Argument<string?>("PLACE")
        {
            Description = "directory that exists on every server, such as an NFS mount, or s3://BUCKET/PREFIX; without "
                + "it, the schedule and the last backup are shown",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var options = new BackupPlanOptions();
        var all = Flag.Switch("--all", "save all volumes, built images and project files, even later ones (default)");
        var stateOnly = Flag.Switch("--state-only", "save only the cluster's state, without volumes and images");
        var incremental = Flag.Switch("--incremental", "store only the changes of volumes, with restic");
        var command = new Command("schedule", "Let the cluster back itself up regularly, or show when it does")
        {
            all, stateOnly, incremental,
        };
        options.AddTo(command, place);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var request = await options.ReadAsync(session, parse, parse.GetValue(place), cancellation);
            request.StateOnly = parse.GetValue(stateOnly);
            var namesVolumes = parse.GetValue(all) || parse.GetValue(incremental);
            if (request.StateOnly && namesVolumes)
                throw new RefusedException("--state-only excludes --all and --incremental", ExitCode.Usage);
            if (request.Plan is { } plan)
                (plan.Everything, plan.Incremental) = (!request.StateOnly, parse.GetValue(incremental));
            else if (request.StateOnly || namesVolumes)
                throw new RefusedException(
                    "--all, --state-only and --incremental need a PLACE for the backups", ExitCode.Usage);
            await RunAsync(session, request, cancellation);
            return ExitCode.Done;
        });
    }

    /// <summary>Makes the backups of the schedule. Returns false if the cluster has none.</summary>
    public static async Task<bool> TryRunNowAsync(Session session, CancellationToken cancellation)
    {
        var before = await session.Api.ScheduleBackupsAsync(new(), cancellationToken: cancellation);
        if (before.Plan is null)
            return false;
        var record = await RunAsync(session, new ScheduleBackupsRequest { Now = true }, cancellation);
        if (record.Failed is { } failed)
            throw new RefusedException($"the backup has failed: {failed.Error}");
        return true;
    }

    private static async Task<BackupRecord> RunAsync(
        Session session, ScheduleBackupsRequest request, CancellationToken cancellation)
    {
        var record = await session.Api.ScheduleBackupsAsync(request, cancellationToken: cancellation);
        session.Show(() => JsonOutput.Of(record), () => WithScope(Describe(record), record.Plan));
        session.Warn(record.Warnings);
        if (record.Plan is not { Everything: true })
            return record;
        var data = (await session.Api.ListVolumeBackupsAsync(new(), cancellationToken: cancellation)).Data;
        if (!session.Json)
            session.Out.Write($"\n{DataBackupTable.Of(data, session.Time).Render(0)}");
        var failed = data.Where(each => each.Error.Length > 0).Select(DataBackups.NameOf).ToList();
        return request is { Plan: null, Now: false } || failed.Count == 0 ? record : throw new RefusedException(
            $"the backups are scheduled, but that of {string.Join(", ", failed)} has failed; the cluster tries again");
    }

    private static Table WithScope(Table table, BackupPlan? plan)
    {
        if (plan is not null)
            table.Add("saves", plan.Everything ? "everything" : "only the state, without volumes and images");
        return table;
    }

    public static Table Describe(BackupRecord record)
    {
        var table = new Table("BACKUPS", "");
        table.Add("place", record.Plan?.Place ?? "none: orc cluster backup schedule PLACE");
        if (record.Plan is { } plan)
        {
            table.Add("times", plan.Schedule);
            table.Add("kept", KeptPeriods.Describe(plan));
            table.Add("rehearsed", plan.Rehearse.Length > 0 ? plan.Rehearse : "@weekly");
            table.Add("next", BackupTimes.NextMs(record) is { } next and > 0
                ? DateTimeOffset.FromUnixTimeMilliseconds(next).ToString("u", CultureInfo.InvariantCulture) : "now");
        }
        if (record.Done is { } done)
            table.Add(
                "last",
                $"{(done.Name.Length > 0 ? done.Name : "by orc cluster backup")}, {Amount.Bytes(done.Bytes)}, "
                + $"{Text.Age(done.AtMs)} ago, on {done.Server}");
        if (record.Latest is { } latest)
            table.Add("changes", $"{Text.Age(latest.AtMs)} ago: {(latest.Error is "" ? latest.Name : latest.Error)}");
        if (record.Checked is { } check)
            table.Add("checked", $"{Text.Age(check.AtMs)} ago: {(check.Error.Length > 0 ? check.Error : "good")}");
        if (record.Failed is { } failed)
            table.Add("failed", $"{Text.Age(failed.AtMs)} ago: {failed.Error}");
        return table;
    }
}
