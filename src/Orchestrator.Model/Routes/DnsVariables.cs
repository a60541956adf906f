using System.Text.RegularExpressions;

namespace Orchestrator.Model.Routes;

/// <summary>The variables with which lego reaches a DNS provider. Servers store them as lines NAME=VALUE.</summary>
public static partial class DnsVariables
{
    public const string Accepted = "NAME=VALUE with a variable of `lego dnshelp -c PROVIDER`";

    /// <summary>The provider "manual" waits for a person at a terminal.</summary>
    public static bool IsProvider(string name) => name != "manual" && Provider().IsMatch(name);

    /// <summary>Variables that load other code into a program are refused.</summary>
    public static bool IsLine(string line) => Line().IsMatch(line);

    [GeneratedRegex(@"^[a-z][-a-z0-9]{0,40}\z")]
    private static partial Regex Provider();

    [GeneratedRegex(@"^(?!LD_|GCONV_|PATH=)[A-Z][A-Z0-9_]*=[^\n\0]*\z")]
    private static partial Regex Line();
}
