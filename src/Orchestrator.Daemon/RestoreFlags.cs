using System.CommandLine;
using Orchestrator.Control;
using Orchestrator.Control.Backups;
using Orchestrator.Model;

namespace Orchestrator.Daemon;

/// <summary>The options of <c>orcd server</c> to restore a cluster: the backup file, and the file with its
/// password.</summary>
internal sealed class RestoreFlags
{
    private const int BytesMax = 4096;

    private readonly Option<string?> _file = new("--restore")
    {
        Description = "begin with the backup of a cluster whose servers are lost: a file, or the newest backup in a "
            + "directory or at s3://BUCKET/PREFIX (with the key in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY)",
        HelpName = "FILE",
    };

    private readonly Option<string> _endpoint = new("--restore-endpoint")
    {
        Description = "URL of the S3 server with the backup (default: Amazon)", HelpName = "URL",
        DefaultValueFactory = _ => "",
    };

    private readonly Option<string> _region = new("--restore-region")
    {
        Description = "region of the bucket (default: us-east-1)", HelpName = "NAME", DefaultValueFactory = _ => "",
    };

    private readonly Option<string?> _password = new("--restore-password-file")
    {
        Description = "file with the password of the backup", HelpName = "FILE",
    };

    private readonly Option<bool> _drill = new Option<bool>("--drill")
    {
        Description = "with --restore: the real cluster still runs, so this one makes no backups, sends no alerts and "
            + "runs no schedules",
    };

    // `orc cluster init` gives the password and the key in a file, which it deletes after the start.
    private readonly Option<string?> _source = new Option<string?>("--restore-source") { Hidden = true };

    public void AddTo(Command command)
    {
        command.Add(_file);
        command.Add(_password);
        command.Add(_endpoint);
        command.Add(_region);
        command.Add(_drill);
        command.Add(_source);
        command.Validators.Add(result =>
        {
            if (result.GetValue(_file) is null != (result.GetValue(_password) is null))
                result.AddError("--restore and --restore-password-file can be used only together; add the missing one");
            if (result.GetValue(_drill) && result.GetValue(_file) is null)
                result.AddError("--drill needs --restore");
        });
    }

    /// <exception cref="ServerStartException">The password cannot be read.</exception>
    public RestoreOptions? Read(ParseResult parsed) =>
        parsed.GetValue(_source) is { } source ? ReadSource(source)
            : parsed.GetValue(_file) is not { } file ? null
            : new RestoreOptions(file, ReadPassword(parsed.GetRequiredValue(_password)!))
            {
                Kind = parsed.GetValue(_drill) ? RestoreKind.Drill : RestoreKind.Servers,
                Server = new(
                    parsed.GetValue(_endpoint) ?? "", parsed.GetValue(_region) ?? "", Variable("AWS_ACCESS_KEY_ID"),
                    Variable("AWS_SECRET_ACCESS_KEY"))
                {
                    SessionToken = Variable("AWS_SESSION_TOKEN"),
                },
            };

    // A killed setup leaves the flag without its file. A server with data then starts, and one without data fails.
    private static RestoreOptions ReadSource(string path) => File.Exists(path)
        ? RestoreOptions.Of(RestoreSource.Parser.ParseFrom(File.ReadAllBytes(path))) : new RestoreOptions(path, "");

    private static string Variable(string name) => Environment.GetEnvironmentVariable(name) ?? "";

    private static string ReadPassword(string path)
    {
        try
        {
            using var file = new StreamReader(path);
            var text = new char[BytesMax];
            return new string(text, 0, file.ReadBlock(text)).TrimEnd('\r', '\n');
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ServerStartException($"--restore-password-file {path}: {e.Message}");
        }
    }
}
