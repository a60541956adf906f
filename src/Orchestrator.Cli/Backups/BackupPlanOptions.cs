using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;

namespace Orchestrator.Cli.Backups;

/// <summary>
/// The options of scheduled backups. Secrets are read from files, because other users of the machine can see the
/// arguments of programs.
/// </summary>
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

    private readonly Option<string?> _password = BackupCommand.PasswordFile();

    private readonly Option<string> _endpoint = new("--endpoint")
    {
        Description = "URL of the S3 server (default: Amazon)", HelpName = "URL", DefaultValueFactory = _ => "",
    };

    private readonly Option<string> _region = new("--region")
    {
        Description = "region of the bucket (default: us-east-1)", HelpName = "NAME", DefaultValueFactory = _ => "",
    };

    private readonly Option<string> _accessKey = new("--access-key")
    {
        Description = "id of the access key", HelpName = "ID", DefaultValueFactory = _ => "",
    };

    private readonly Option<string?> _secretKey = new("--secret-key-file")
    {
        Description = "file with the secret part of the access key", HelpName = "FILE",
    };

    private readonly Option<string?> _sessionToken = new Option<string?>("--session-token-file")
    {
        Description = "file with the session token of a temporary access key", HelpName = "FILE",
    };

    /// <summary>Adds the options and the argument for the place to a command.</summary>
    public void AddTo(Command command, Argument<string?> place)
    {
        command.Add(place);
        Option[] all = [_when, _keep, _off, _password, _endpoint, _region, _accessKey, _secretKey, _sessionToken];
        foreach (var option in all)
            command.Add(option);
        command.Validators.Add(result =>
        {
            if ((result.GetValue(_accessKey) ?? "").Length > 0 != (result.GetValue(_secretKey) is not null))
                result.AddError("--access-key and --secret-key-file can be used only together; add the missing one");
            if (result.GetValue(_sessionToken) is not null && result.GetValue(_secretKey) is null)
                result.AddError("--session-token-file needs the key that it belongs to; add --secret-key-file");
            if (result.GetValue(_off) && result.GetValue(place) is not null)
                result.AddError("--off ends the scheduled backups, so it takes no PLACE");
        });
    }

    /// <summary>Reads the plan and its secrets. Without a place, the request has neither.</summary>
    public async Task<ScheduleBackupsRequest> ReadAsync(
        Session session, ParseResult parse, string? place, CancellationToken cancellation) =>
        place is null ? new() { Off = parse.GetValue(_off) } : new()
        {
            Plan = new()
            {
                Place = place, Schedule = ScheduleOf(parse.GetRequiredValue(_when)), Keep = parse.GetValue(_keep),
                Endpoint = parse.GetValue(_endpoint), Region = parse.GetValue(_region),
            },
            AccessKey = parse.GetValue(_accessKey),
            SecretKey = parse.GetValue(_secretKey) is { } file
                ? (await BackupCommand.ReadFileAsync(file, cancellation)).Trim() : "",
            SessionToken = parse.GetValue(_sessionToken) is { } token
                ? (await BackupCommand.ReadFileAsync(token, cancellation)).Trim() : "",
            Password = await BackupCommand.ReadPasswordAsync(session, parse.GetValue(_password), cancellation),
        };

    // Adds the @ to words such as "daily", because the cluster expects "@daily", as for jobs. Users cannot write the @
    // themselves, because an argument that begins with it names a response file.
    private static string ScheduleOf(string times) =>
        times.Length > 0 && char.IsAsciiLetter(times[0]) ? $"@{times}" : times;
}
