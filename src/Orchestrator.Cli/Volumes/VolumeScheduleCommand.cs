using System.CommandLine;
using Orchestrator.Cli.Backups;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Output;
using Orchestrator.Compose.Values;
using Orchestrator.Model;
using Orchestrator.Model.Backups;

namespace Orchestrator.Cli.Volumes;

/// <summary>Implements <c>orc volume backup schedule</c>.</summary>
internal sealed class VolumeScheduleCommand
{
    private const long TimeoutUsuallyMs = 6 * 3_600_000L;

    private readonly Argument<string> _volume = VolumeBackupCommands.Volume();
    private readonly BackupPlanOptions _plan = new();

    private readonly Argument<string?> _place = new("PLACE")
    {
        Description = "directory that exists on every server, such as an NFS mount, or s3://BUCKET/PREFIX",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?>
        _before = Flag.Text("--before", "COMMAND", "runs in a replica before the copy, without a shell"),
        _after = Flag.Text("--after", "COMMAND", "runs there after the copy, also if the backup has failed"),
        _service = Flag.Text("--service", "NAME", "the service of that replica, if several use the volume");

    private readonly Option<bool> _stop = Flag.Switch("--stop", "stop the replicas during the copy");

    private readonly Option<bool> _incremental =
        Flag.Switch("--incremental", "store only what has changed; each server needs restic");

    private readonly Option<long?> _timeout = Flag.Milliseconds("--timeout", "time limit of a backup; default: 6h");

    public Command Create(Shell shell)
    {
        var command = new Command("schedule", "Let the cluster back a volume up regularly")
        {
            _volume, _before, _after, _service, _stop, _timeout, _incremental,
        };
        _plan.AddTo(command, _place);
        return shell.On(command, RunAsync);
    }

    public static int Show(Session session, VolumeSchedule schedule) =>
        session.Show(() => JsonOutput.Of(schedule), () =>
        {
            var table = BackupScheduleCommand.Describe(schedule.Record);
            if (schedule.Incremental)
                table.Add("kind", "incremental");
            foreach (var (name, words) in new[] { ("before", schedule.Before), ("after", schedule.After) })
                if (words.Count > 0)
                    table.Add(name, string.Join(' ', words));
            return table;
        });

    private async Task<int> RunAsync(Session session, ParseResult parse, CancellationToken cancellation)
    {
        var schedule = Read(parse);
        var asked = await _plan.ReadAsync(session, parse, parse.GetValue(_place), cancellation);
        if (asked.Plan is null && !asked.Off)
            throw new RefusedException(
                "name a PLACE for the backups, or end them with --off; `orc volume backup ls` shows the schedules",
                ExitCode.Usage);
        schedule.Record = new() { Plan = asked.Plan };
        var request = new ScheduleVolumeRequest
        {
            Schedule = schedule, Password = asked.Password, AccessKey = asked.AccessKey, SecretKey = asked.SecretKey,
            SessionToken = asked.SessionToken,
        };
        var answer = await session.Api.ScheduleVolumeBackupsAsync(request, cancellationToken: cancellation);
        session.Warn(answer.Warnings);
        if (!asked.Off || session.Json)
            return Show(session, answer);
        session.Out.WriteLine($"{VolumeSchedules.NameOf(answer)} gets no more backups; those that exist stay");
        return ExitCode.Done;
    }

    private VolumeSchedule Read(ParseResult parse)
    {
        var name = VolumeBackupCommands.NameOf(parse.GetRequiredValue(_volume));
        return new()
        {
            Volume = name.Volume,
            Node = name.Node,
            Before = { Words(parse, _before) },
            After = { Words(parse, _after) },
            Service = parse.GetValue(_service) ?? "",
            Stop = parse.GetValue(_stop),
            Incremental = parse.GetValue(_incremental),
            TimeoutMs = parse.GetValue(_timeout) ?? TimeoutUsuallyMs,
        };
    }

    private static IReadOnlyList<string> Words(ParseResult parse, Option<string?> option)
    {
        var text = parse.GetValue(option) ?? "";
        if (ShellWords.FindOperator(text) is { } found)
            throw new RefusedException(
                $"{option.Name}: the command runs without a shell, so '{found}' has no effect; write sh -c '...'",
                ExitCode.Usage);
        return ShellWords.Split(text)
            ?? throw new RefusedException($"{option.Name}: a quote is not closed", ExitCode.Usage);
    }
}
