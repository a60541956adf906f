using System.CommandLine;
using System.Globalization;
using Orchestrator.Cli.Calls;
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
        var command = new Command("schedule", "Let the cluster back itself up regularly, or show when it does");
        options.AddTo(command, place);
        return shell.On(command, async (session, parse, cancellation) =>
        {
            var request = await options.ReadAsync(session, parse, parse.GetValue(place), cancellation);
            var record = await session.Api.ScheduleBackupsAsync(request, cancellationToken: cancellation);
            return session.Show(() => JsonOutput.Of(record), () => Describe(record));
        });
    }

    public static Table Describe(BackupRecord record)
    {
        var table = new Table("BACKUPS", "");
        table.Add("place", record.Plan?.Place ?? "none: orc cluster backup schedule PLACE");
        if (record.Plan is { } plan)
        {
            table.Add("times", plan.Schedule);
            table.Add("kept", plan.Keep.ToString(CultureInfo.InvariantCulture));
            table.Add("next", BackupTimes.NextMs(record) is { } next and > 0
                ? DateTimeOffset.FromUnixTimeMilliseconds(next).ToString("u", CultureInfo.InvariantCulture) : "now");
        }
        if (record.Done is { } done)
            table.Add(
                "last",
                $"{(done.Name.Length > 0 ? done.Name : "by orc cluster backup")}, {Amount.Bytes(done.Bytes)}, "
                + $"{Text.Age(done.AtMs)} ago, on {done.Server}");
        if (record.Failed is { } failed)
            table.Add("failed", $"{Text.Age(failed.AtMs)} ago: {failed.Error}");
        return table;
    }
}
