using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;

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

    private readonly Option<bool> _off = new("--off") { Description = "make no more backups; those that exist stay" };

    private readonly PlaceOptions _reach = new PlaceOptions();

    /// <summary>Adds the options and the argument for the place to a command.</summary>
    public void AddTo(Command command, Argument<string?> place)
    {
        command.Add(place);
        foreach (var option in new Option[] { _when, _keep, _off })
            command.Add(option);
        _reach.AddTo(command);
        command.Validators.Add(result =>
        {
            if (result.GetValue(_off) && result.GetValue(place) is not null)
                result.AddError("--off ends the scheduled backups, so it takes no PLACE");
        });
    }

    /// <summary>Reads the plan and its secrets. Without a place, the request has neither.</summary>
    public async Task<ScheduleBackupsRequest> ReadAsync(
        Session session, ParseResult parse, string? place, CancellationToken cancellation)
    {
        if (place is null)
            return new ScheduleBackupsRequest { Off = parse.GetValue(_off) };
        var reach = await _reach.ReadAsync(session, parse, place, cancellation);
        return new ScheduleBackupsRequest
        {
            Plan = new BackupPlan
            {
                Place = place, Schedule = ScheduleOf(parse.GetRequiredValue(_when)), Keep = parse.GetValue(_keep),
                Endpoint = reach.Endpoint, Region = reach.Region,
            },
            AccessKey = reach.AccessKey, SecretKey = reach.SecretKey, SessionToken = reach.SessionToken,
            Password = reach.Password,
        };
    }

    // Adds the @ to words such as "daily", because the cluster expects "@daily", as for jobs. Users cannot write the @
    // themselves, because an argument that begins with it names a response file.
    private static string ScheduleOf(string times) =>
        times.Length > 0 && char.IsAsciiLetter(times[0]) ? $"@{times}" : times;
}
