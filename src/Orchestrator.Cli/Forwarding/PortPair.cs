using System.Globalization;

namespace Orchestrator.Cli.Forwarding;

/// <summary>A port of this machine, and the port of a container to which it leads.</summary>
internal sealed record PortPair(int Local, int Remote)
{
    /// <exception cref="RefusedException">The text has another form than PORT, LOCAL:PORT or :PORT.</exception>
    public static PortPair Parse(string text) => text.Split(':') switch
    {
        [var only] when Read(only) is > 0 and { } port => new(port, port),
        ["", var remote] when Read(remote) is > 0 and { } port => new(0, port),
        [var local, var remote] when (Read(local), Read(remote)) is ({ } here, > 0 and { } port) => new(here, port),
        _ => throw new RefusedException(
            $"port \"{text}\": expected PORT or LOCAL:PORT, with numbers up to 65535", ExitCode.Usage),
    };

    private static int? Read(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) ? port : null;
}
