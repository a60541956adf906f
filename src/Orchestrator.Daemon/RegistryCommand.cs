using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Net;
using Microsoft.Extensions.Logging;
using Orchestrator.Linux;
using Orchestrator.Registry;
using Orchestrator.Registry.Hosting;

namespace Orchestrator.Daemon;

/// <summary>The command <c>orcd registry</c>, which runs a registry for images. It needs neither a cluster nor root
/// privileges.</summary>
internal sealed class RegistryCommand
{
    private const string Localhost = "localhost:";
    private const int DaysMax = 3650;

    private readonly Option<string> _data = new("--data-dir")
    {
        Description = "directory for the images", HelpName = "DIR", Required = true,
    };
    private readonly Option<IPEndPoint> _listen = new("--listen")
    {
        Description = "address of the registry; one that other machines reach needs --users (default 127.0.0.1:5000)",
        HelpName = "ADDRESS:PORT",
        DefaultValueFactory = _ => new IPEndPoint(IPAddress.Loopback, 5000),
        CustomParser = result => ParseAddress(result.Tokens[0].Value) ?? Refuse(result),
    };
    private readonly Option<string?> _certificate = new("--tls-cert")
    {
        Description = "certificate for TLS and its issuers, in PEM (default: plain HTTP)", HelpName = "FILE",
    };
    private readonly Option<string?> _key = new("--tls-key")
    {
        Description = "key of the certificate, in PEM", HelpName = "FILE",
    };
    private readonly Option<string?> _users = new("--users")
    {
        Description = "htpasswd file with bcrypt hashes; a change is used at once (default: no login)",
        HelpName = "FILE",
    };
    private readonly Option<int?> _untagged = new("--remove-untagged-after")
    {
        Description = "days after which an image without a tag is removed (default: it stays)", HelpName = "DAYS",
        CustomParser = result => FlagValue.Read(
            result, $"a number of days from 1 to {DaysMax}",
            text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var days)
                && days is >= 1 and <= DaysMax ? days : (int?)null),
    };
    private readonly CacheFlags _cache = new();
    private readonly Option<LogLevel> _logLevel = new("--log-level")
    {
        Description = "lowest level that is logged", HelpName = "debug|information|warning|error",
        DefaultValueFactory = _ => LogLevel.Information,
    };

    public static Command Create()
    {
        var registry = new RegistryCommand();
        var command = new Command(
            "registry", "Runs a registry for images on this machine. It needs neither a cluster nor root.")
        {
            RegistryPasswordCommand.Create(),
        };
        foreach (var option in new Option[] { registry._data, registry._listen, registry._certificate })
            command.Add(option);
        command.Add(registry._key);
        command.Add(registry._users);
        command.Add(registry._untagged);
        registry._cache.AddTo(command);
        command.Add(registry._logLevel);
        command.Validators.Add(result =>
        {
            if (result.GetValue(registry._certificate) is null != result.GetValue(registry._key) is null)
                result.AddError("--tls-cert and --tls-key can be used only together; add the missing one");
        });
        command.SetAction((parsed, _) => registry.RunAsync(parsed));
        return command;
    }

    internal static IPEndPoint? ParseAddress(string text)
    {
        if (text.StartsWith(Localhost, StringComparison.Ordinal))
            text = $"{IPAddress.Loopback}:{text[Localhost.Length..]}";
        // Check that the text ends with the port. .NET also accepts an address without a port, such as "127.0.0.1" or
        // "::1", and then returns port 0.
        return IPEndPoint.TryParse(text, out var address) && text.EndsWith($":{address.Port}", StringComparison.Ordinal)
            && (text[0] == '[' || text.Count(c => c == ':') == 1) ? address : null;
    }

    private static IPEndPoint? Refuse(ArgumentResult result)
    {
        result.AddError($"--listen {result.Tokens[0].Value}: expected an IP address and a port, as in 127.0.0.1:5000");
        return null;
    }

    private Task<int> RunAsync(ParseResult parsed) => DaemonProcess.RunAsync(
        parsed.GetRequiredValue(_logLevel), (loggers, stop) => ServeAsync(Options(parsed), loggers, stop),
        e => e is RegistryStartException);

    private static async Task ServeAsync(RegistryServerOptions options, ILoggerFactory loggers, CancellationToken stop)
    {
        await using var server = await RegistryServer.StartAsync(options, loggers);
        Console.WriteLine($"The registry listens on {server.Address.Authority}.");
        SystemdNotify.Ready();
        await server.Completion.WaitAsync(stop);
    }

    private RegistryServerOptions Options(ParseResult parsed) => new()
    {
        DataDirectory = Path.GetFullPath(parsed.GetRequiredValue(_data)),
        Listen = parsed.GetRequiredValue(_listen),
        Tls = parsed.GetValue(_certificate) is { } certificate ? (certificate, parsed.GetRequiredValue(_key)!) : null,
        Users = parsed.GetValue(_users),
        FlushDirectory = DurableFile.FlushDirectory,
        Limits = new RegistryLimits
        {
            UntaggedLife = parsed.GetValue(_untagged) is { } days ? TimeSpan.FromDays(days) : null,
        },
        Cache = _cache.Read(parsed),
    };
}
