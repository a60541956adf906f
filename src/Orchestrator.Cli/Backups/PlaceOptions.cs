using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;

namespace Orchestrator.Cli.Backups;

/// <summary>The options with which a place of backups is reached and read. Secrets are read from files, because other
/// users of the machine can see the arguments of programs.</summary>
internal sealed class PlaceOptions
{
    private readonly Option<string?> _password = BackupCommand.PasswordFile();

    private readonly Option<string> _endpoint = new Option<string>("--endpoint")
    {
        Description = "URL of the S3 server; https://{bucket}.HOST puts the bucket into the host (default: Amazon)",
        HelpName = "URL", DefaultValueFactory = _ => "",
    };

    private readonly Option<string> _region = new Option<string>("--region")
    {
        Description = "region of the bucket (default: us-east-1)", HelpName = "NAME", DefaultValueFactory = _ => "",
    };

    private readonly Option<string> _accessKey = new Option<string>("--access-key")
    {
        Description = "id of the access key", HelpName = "ID", DefaultValueFactory = _ => "",
    };

    private readonly Option<string?> _secretKey = new Option<string?>("--secret-key-file")
    {
        Description = "file with the secret part of the access key", HelpName = "FILE",
    };

    private readonly Option<string?> _sessionToken = new Option<string?>("--session-token-file")
    {
        Description = "file with the session token of a temporary access key", HelpName = "FILE",
    };

    private Option[] All => [_password, _endpoint, _region, _accessKey, _secretKey, _sessionToken];

    public void AddTo(Command command)
    {
        foreach (var option in All)
            command.Add(option);
        command.Validators.Add(result =>
        {
            if ((result.GetValue(_accessKey) ?? "").Length > 0 != (result.GetValue(_secretKey) is not null))
                result.AddError("--access-key and --secret-key-file can be used only together; add the missing one");
            if (result.GetValue(_sessionToken) is not null && result.GetValue(_secretKey) is null)
                result.AddError("--session-token-file needs the key that it belongs to; add --secret-key-file");
        });
    }

    public bool IsUsed(ParseResult parse) => All.Any(option => parse.GetResult(option) is { Implicit: false });

    public async Task<RestoreSource> ReadAsync(
        Session session, ParseResult parse, string place, CancellationToken cancellation) => new RestoreSource
        {
            Place = place, Endpoint = parse.GetValue(_endpoint), Region = parse.GetValue(_region),
            AccessKey = parse.GetValue(_accessKey),
            SecretKey = await ReadWordAsync(parse.GetValue(_secretKey), cancellation),
            SessionToken = await ReadWordAsync(parse.GetValue(_sessionToken), cancellation),
            Password = await BackupCommand.ReadPasswordAsync(session, parse.GetValue(_password), cancellation),
        };

    private static async Task<string> ReadWordAsync(string? file, CancellationToken cancellation) =>
        file is null ? "" : (await BackupCommand.ReadFileAsync(file, cancellation)).Trim();
}
