using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Model;
using Orchestrator.Model.Backups;

namespace Orchestrator.Cli.Backups;

/// <summary>The options of scheduled backups.</summary>
internal sealed class BackupPlanOptions
{
    private const int KeepUsually = 14;

    private readonly Option<string> _when = new("--at")
    {
        Description = "hourly, daily, weekly, \"every 6h\" or the five fields of crontab, in UTC",
        HelpName = "TIMES", DefaultValueFactory = _ => "daily",
    };

    private readonly Option<int> _keep = new("--keep")
    {
        Description = "how many backups stay; older ones are deleted",
        HelpName = "N", DefaultValueFactory = _ => KeepUsually,
    };

    private readonly Option<int?> _weekly = Periods("--keep-weekly", "weeks");
    private readonly Option<int?> _monthly = Periods("--keep-monthly", "months");

    private readonly Option<string?> _rehearse = Flag.Text(
        "--rehearse", "TIMES|off", "when each stack is started from its backups (default: as before, at first weekly)");

    private readonly Option<bool> _off = new("--off") { Description = "make no more backups; those that exist stay" };

    private readonly PlaceOptions _reach = new PlaceOptions();

    /// <summary>Adds the options and the argument for the place to a command.</summary>
    public void AddTo(Command command, Argument<string?> place)
    {
        command.Add(place);
        foreach (var option in new Option[] { _when, _keep, _weekly, _monthly, _rehearse, _off })
            command.Add(option);
        _reach.AddTo(command);
        command.Validators.Add(result =>
        {
            if (result.GetValue(_off) && result.GetValue(place) is not null)
                result.AddError("--off ends the scheduled backups, so it takes no PLACE");
            if (result.GetValue(place) is null && (result.GetResult(_weekly) ?? result.GetResult(_monthly)) is not null)
                result.AddError("--keep-weekly and --keep-monthly need the PLACE and the other options again");
            if (result.GetValue(place) is null && result.GetResult(_rehearse) is not null)
                result.AddError("--rehearse needs the PLACE and the other options again");
        });
    }

    /// <summary>Reads the plan and its secrets. Without a place, the request has neither.</summary>
    public async Task<ScheduleBackupsRequest> ReadAsync(
        Session session, ParseResult parse, string? place, CancellationToken cancellation)
    {
        if (place is null)
            return new ScheduleBackupsRequest { Off = parse.GetValue(_off) };
        var reach = await _reach.ReadAsync(session, parse, place, cancellation);
        var plan = new BackupPlan
        {
            Place = place, Schedule = ScheduleOf(parse.GetRequiredValue(_when)), Keep = parse.GetValue(_keep),
            Endpoint = reach.Endpoint, Region = reach.Region,
            Rehearse = parse.GetValue(_rehearse) is var times and not BackupTimes.Off ? ScheduleOf(times ?? "")
                : BackupTimes.Off,
        };
        if (parse.GetValue(_weekly) is { } weeks)
            plan.KeepWeekly = weeks;
        if (parse.GetValue(_monthly) is { } months)
            plan.KeepMonthly = months;
        return new ScheduleBackupsRequest
        {
            Plan = plan,
            AccessKey = reach.AccessKey, SecretKey = reach.SecretKey, SessionToken = reach.SessionToken,
            Password = reach.Password,
        };
    }

    private static Option<int?> Periods(string name, string periods) => new Option<int?>(name)
    {
        Description = $"also keep the last backup of so many {periods} (default: as before, at first 0)",
        HelpName = "N",
    };

    // Adds the @ to words such as "daily", because the cluster expects "@daily", as for jobs. Users cannot write the @
    // themselves, because an argument that begins with it names a response file.
    private static string ScheduleOf(string times) =>
        times.Length > 0 && char.IsAsciiLetter(times[0]) ? $"@{times.ToLowerInvariant()}" : times;
}
