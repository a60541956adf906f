using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Units;

namespace Orchestrator.Cli.Operating;

/// <summary>Implements <c>orc cluster set</c>, which changes the settings of the whole cluster.</summary>
internal static class ClusterSettings
{
    private static readonly string[] s_forms =
    [
        "rebalance=on, rebalance=off", "rebalance-after=DURATION such as 10m", "acme-directory=URL",
        "acme-email=ADDRESS", "acme-root=FILE", "acme-eab=KEYID:FILE", "acme-dns=PROVIDER:FILE",
        "registry-copies=1 to 7", "registry-tags=NUMBER|all",
        "subnet-pool=SUBNET from /8 to /22",
        "traefik-labels=warn|routes|ignore", "wireguard=on|off", "name=NAME",
        "node-silent-after=DURATION", "node-down-after=DURATION", "job-lost-after=DURATION",
    ];

    private static string Accepted => $"{string.Join(", ", s_forms[..^1])} or {s_forms[^1]}";

    public static Command Create(Shell shell)
    {
        var settings = new Argument<string[]>("SETTING")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = $"{Accepted}: whether running replicas move to nodes that have joined or returned; "
                + "where certificates for tls: auto are ordered; "
                + "how many nodes have each image of the cluster's registry; "
                + "where new networks get their subnets; "
                + "whether Traefik's labels make HTTP routes; "
                + "whether all traffic between workers goes through WireGuard; "
                + "what alerts call the cluster; "
                + "after which silence of a node traffic avoids it (3s), its replicas are replaced (20s), and its "
                + "jobs with one attempt fail (5m)",
        };
        settings.Validators.Add(result =>
        {
            foreach (var token in result.Tokens.Where(t =>
                !Read(t.Value, new UpdateCluster()) && SecretSetting.Parse(t.Value) is null))
                result.AddError(DescribeError(token.Value));
        });
        return shell.On(new Command("set", "Change settings of the cluster") { settings }, async (session, parse, cancellation) =>
        {
            var update = new UpdateCluster();
            var given = parse.GetRequiredValue(settings);
            // Secrets come first, because a new certificate authority may accept no orders without its key.
            await SecretSetting.SendAsync(
                session, given.Select(SecretSetting.Parse).OfType<SecretSetting>(), cancellation);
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
        + (settings.RegistryTags > 0 ? $" registry-tags={settings.RegistryTags}" : "")
        + (settings.SubnetPool.Length > 0 ? $" subnet-pool={settings.SubnetPool}" : "")
        + (settings.TraefikLabels.Length > 0 ? $" traefik-labels={settings.TraefikLabels}" : "")
        + (settings.Name.Length > 0 ? $" name={settings.Name}" : "")
        + (settings.Wireguard ? " wireguard=on" : "")
        + Said("node-silent-after", settings.Silence?.SilentAfterMs)
        + Said("node-down-after", settings.Silence?.DownAfterMs)
        + Said("job-lost-after", settings.Silence?.JobLostAfterMs)
        + (settings.Acme is { } acme ? Said("directory", acme.Directory) + Said("email", acme.Email) + Said("root", acme.RootPem.Length > 0 ? "set" : "") : "");

    private static string DescribeError(string setting) => setting.Split('=', 2) switch
    {
        ["defaults", var set] => $"defaults: {DefaultKeys.FindSetError(set)}",
        ["node-logins", _] => $"got \"{setting}\"; expected no such setting: workers get only needed logins",
        _ => $"got \"{setting}\"; expected {FormOf(setting) ?? Accepted}",
    };

    private static string? FormOf(string setting) =>
        Array.Find(s_forms, form => form.Split('=')[0] == setting.Split('=')[0]);

    private static string Said(string name, string value) => value.Length > 0 ? $" acme-{name}={value}" : "";

    private static string Said(string name, long? ms) => ms > 0 ? $" {name}={Amount.Seconds(ms.Value)}" : "";

    // An empty value brings the default back.
    private static bool ReadTime(string text, out long ms)
    {
        ms = 0;
        return text.Length == 0 || Duration.TryParse(text, out ms);
    }

    private static bool Read(string setting, UpdateCluster update)
    {
        switch (setting.Split('=', 2))
        {
            case ["rebalance", "on" or "off"]:
                update.Rebalance = setting.EndsWith("on", StringComparison.Ordinal);
                return true;
            case ["name", var name]:
                update.Name = name;
                return true;
            case ["defaults", var set] when DefaultKeys.FindSetError(set) is null:
                update.Defaults = set;
                return true;
            case ["wireguard", "on" or "off"]:
                update.Wireguard = setting.EndsWith("on", StringComparison.Ordinal);
                return true;
            case ["rebalance-after", var after] when Duration.TryParse(after, out var milliseconds):
                update.RebalanceAfterMs = milliseconds;
                return true;
            case ["node-silent-after", var time] when ReadTime(time, out var ms):
                update.SilentAfterMs = ms;
                return true;
            case ["node-down-after", var time] when ReadTime(time, out var ms):
                update.DownAfterMs = ms;
                return true;
            case ["job-lost-after", var time] when ReadTime(time, out var ms):
                update.JobLostAfterMs = ms;
                return true;
            case ["node-logins", "needed"]:
                update.NeededLoginsOnly = true;
                return true;
            case ["subnet-pool", var pool] when pool.Length == 0 || Model.Networks.SubnetPool.IsValid(pool):
                update.SubnetPool = pool;
                return true;
            case ["traefik-labels", var mode] when mode.Length == 0 || RouteFacts.LabelModes.Contains(mode):
                update.TraefikLabels = mode;
                return true;
            case ["registry-copies", [>= '1' and <= '7'] copies]:
                update.RegistryCopies = copies[0] - '0';
                return true;
            case ["registry-tags", "all"]:
                update.RegistryTags = 0;
                return true;
            case ["registry-tags", var text] when int.TryParse(text, out var tags) && tags > 0:
                update.RegistryTags = tags;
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
