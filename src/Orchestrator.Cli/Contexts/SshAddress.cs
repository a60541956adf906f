using System.Text.RegularExpressions;

namespace Orchestrator.Cli.Contexts;

/// <summary>The address of a server that is reached through the user's ssh. A context writes it as
/// "127.0.0.1:4600 via root@example.org".</summary>
/// <param name="Target">The address as the machine of <paramref name="Destination"/> sees it.</param>
/// <param name="Destination">USER@HOST, an alias, or ssh://USER@HOST:PORT.</param>
internal sealed partial record SshAddress(string Target, string Destination)
{
    /// <summary>Returns null for an ordinary address. A context may come from another person, so only plain names are
    /// passed to ssh.</summary>
    public static SshAddress? Parse(string text) => Form().Match(text) is { Success: true } parts
        ? new SshAddress(parts.Groups[1].Value, parts.Groups[2].Value) : null;

    /// <summary>Returns the address of a port on the machine itself.</summary>
    public static SshAddress Of(string destination, int port) =>
        Parse($"127.0.0.1:{port} via {destination}") ?? throw new RefusedException(
            $"\"{destination}\" has characters that a context cannot keep; give the machine an alias in ~/.ssh/config",
            ExitCode.Usage);

    public override string ToString() => $"{Target} via {Destination}";

    [GeneratedRegex(
        @"^([A-Za-z0-9][A-Za-z0-9.-]{0,252}:[0-9]{1,5}) via ((?!.*[@/]-)[A-Za-z0-9_][\w.@:/\[\]-]{0,300})\z")]
    private static partial Regex Form();
}
