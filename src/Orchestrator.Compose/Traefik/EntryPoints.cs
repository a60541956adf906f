using System.Text.RegularExpressions;
using Orchestrator.Model;

namespace Orchestrator.Compose.Traefik;

/// <summary>Reads what the flags and variables of a Traefik in the same stack say about its entry points.</summary>
internal static partial class EntryPoints
{
    /// <summary>Returns the names of the entry points that give TLS to all of their routers.</summary>
    public static IReadOnlyList<string> WithTls(IEnumerable<ServiceSpec> services) =>
    [
        .. from word in SettingsOf(services)
        let setting = Tls().Match(word)
        where setting.Success
        select setting.Groups[1].Value,
    ];

    /// <summary>Returns the words and variables that could be settings of a Traefik.</summary>
    public static IEnumerable<string> SettingsOf(IEnumerable<ServiceSpec> services) => services.SelectMany(
        service => service.Container.Command.Concat(service.Container.Environment.Select(v => $"{v.Key}={v.Value}")));

    [GeneratedRegex(@"entrypoints[._]([^=\s]{1,64}?)[._]http[._]tls(?!=false)", RegexOptions.IgnoreCase)]
    private static partial Regex Tls();
}
