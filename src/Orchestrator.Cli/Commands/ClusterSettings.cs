using System.CommandLine;
using Google.Protobuf;
using Orchestrator.Compose.Values;
using Orchestrator.Model;

namespace Orchestrator.Cli.Commands;

/// <summary>Implements <c>orc cluster set</c>, which changes the settings of the whole cluster.</summary>
internal static class ClusterSettings
{
    private static readonly string[] s_forms =
    [
        "rebalance=on, rebalance=off", "rebalance-after=DURATION such as 10m", "acme-directory=URL",
        "acme-email=ADDRESS", "acme-root=FILE", "acme-eab=KEYID:FILE", "registry-copies=1 to 7",
        "node-logins=all|needed", "subnet-pool=SUBNET from /8 to /22",
    ];

    private static string Accepted => $"{string.Join(", ", s_forms[..^1])} or {s_forms[^1]}";

    // Some certificate authorities require a customer key (ACME external account binding). These are the names of its
    // setting and of its secret. The server uses the same names in Control/Ordering/AcmeSettings.
    private const string BindingName = "acme-eab", BindingId = "key-id";

    public static Command Create(Shell shell)
    {
        var settings = new Argument<string[]>("SETTING")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = $"{Accepted}: whether running replicas move to nodes that have joined or returned; "
                + "where certificates for tls: auto are ordered; "
                + "how many nodes have each image of the cluster's registry; "
                + "whether nodes get the logins for all registries; "
                + "where new networks get their subnets",
        };
        settings.Validators.Add(result =>
        {
            foreach (var token in result.Tokens.Where(t =>
                !Read(t.Value, new UpdateCluster()) && Binding(t.Value) is null))
                result.AddError($"got \"{token.Value}\"; expected {FormOf(token.Value) ?? Accepted}");
        });
        return shell.On(new Command("set", "Change settings of the cluster") { settings }, async (session, parse, cancellation) =>
        {
            var update = new UpdateCluster();
            var given = parse.GetRequiredValue(settings);
            // Send the customer keys before the other settings. A new certificate authority may accept no orders
            // without its key.
            foreach (var (id, file) in given.Select(Binding).OfType<(string, string)>())
                await BindAsync(session, id, file, cancellation);
            foreach (var setting in given)
                Read(setting, update);
            var answer = await session.Api.UpdateClusterAsync(new UpdateClusterRequest { Update = update }, cancellationToken: cancellation);
            session.Out.WriteLine(Describe(answer));
            return ExitCode.Done;
        });
    }

    public static string Describe(UpdateClusterResponse settings) =>
        $"rebalance={(settings.Rebalance ? "on" : "off")}{(settings.RebalanceAfterMs > 0 ? $" rebalance-after={Amount.Seconds(settings.RebalanceAfterMs)}" : "")}"
        + (settings.RegistryCopies > 0 ? $" registry-copies={settings.RegistryCopies}" : "")
        + (settings.NeededLoginsOnly ? " node-logins=needed" : "")
        + (settings.SubnetPool.Length > 0 ? $" subnet-pool={settings.SubnetPool}" : "")
        + (settings.Acme is { } acme ? Said("directory", acme.Directory) + Said("email", acme.Email) + Said("root", acme.RootPem.Length > 0 ? "set" : "") : "");

    /// <summary>Reads a setting for the customer key of a certificate authority, which has the form acme-eab=ID:FILE.
    /// An empty value removes the key, and both parts of the result are then empty. Returns null for other
    /// settings.</summary>
    private static (string Id, string File)? Binding(string setting) =>
        setting.Split('=', 2) is not [BindingName, var value] ? null
        : value.Length == 0 ? ("", "")
        : value.Split(':', 2) is [{ Length: > 0 } id, var file] && File.Exists(file) ? (id, file) : null;

    private static async Task BindAsync(Session session, string id, string file, CancellationToken cancellation)
    {
        if (file.Length == 0)
        {
            await session.Api.RemoveSecretAsync(
                new RemoveSecretRequest { Kind = SecretKind.Secret, Name = BindingName },
                cancellationToken: cancellation);
            return;
        }
        var key = (await File.ReadAllTextAsync(file, cancellation)).Trim();
        if (key.Length == 0 || !key.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '+' or '/' or '='))
            throw new RefusedException(
                $"{file} has no valid key for acme-eab; it must have one line of base64 text, as the certificate "
                + "authority shows it",
                ExitCode.Usage);
        var request = new CreateSecretRequest
        {
            Kind = SecretKind.Secret,
            Name = BindingName,
            Content = ByteString.CopyFromUtf8(key),
            Replace = true,
            Labels = { [BindingId] = id },
        };
        await session.Api.CreateSecretAsync(request, cancellationToken: cancellation);
    }

    private static string? FormOf(string setting) =>
        Array.Find(s_forms, form => form.Split('=')[0] == setting.Split('=')[0]);

    private static string Said(string name, string value) => value.Length > 0 ? $" acme-{name}={value}" : "";

    private static bool Read(string setting, UpdateCluster update)
    {
        switch (setting.Split('=', 2))
        {
            case ["rebalance", "on" or "off"]:
                update.Rebalance = setting.EndsWith("on", StringComparison.Ordinal);
                return true;
            case ["rebalance-after", var after] when Duration.TryParse(after, out var milliseconds):
                update.RebalanceAfterMs = milliseconds;
                return true;
            case ["node-logins", "all" or "needed"]:
                update.NeededLoginsOnly = setting.EndsWith("needed", StringComparison.Ordinal);
                return true;
            case ["subnet-pool", var pool] when pool.Length == 0 || Model.Allocating.SubnetPool.IsValid(pool):
                update.SubnetPool = pool;
                return true;
            case ["registry-copies", [>= '1' and <= '7'] copies]:
                update.RegistryCopies = copies[0] - '0';
                return true;
            case ["acme-directory", var url] when url.Length == 0 || (Uri.TryCreate(url, UriKind.Absolute, out var parsed) && parsed.Scheme is "https" or "http"):
                update.AcmeDirectory = url;
                return true;
            case ["acme-email", var address] when address.Length == 0 || address.Contains('@', StringComparison.Ordinal):
                update.AcmeEmail = address;
                return true;
            case ["acme-root", var file] when file.Length == 0 || File.Exists(file):
                update.AcmeRootPem = file.Length == 0 ? "" : File.ReadAllText(file);
                return true;
            default:
                return false;
        }
    }
}
