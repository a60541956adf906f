using System.Diagnostics;
using Orchestrator.Execution;

namespace Orchestrator.Cli.Contexts;

/// <summary>Starts the user's <c>ssh</c>, so that its keys, aliases and jump hosts work.</summary>
internal static class SshProgram
{
    // With a RemoteCommand in the user's settings, ssh would refuse each command of ours.
    private static readonly string[] s_options =
        ["-T", "-o", "RemoteCommand=none", "-o", "ConnectTimeout=15", "-o", "ServerAliveInterval=10"];

    /// <summary>Starts ssh with pipes for its input, output and errors.</summary>
    public static Process Start(params IEnumerable<string> arguments) => Launch("ssh", [.. s_options, .. arguments]);

    /// <summary>Starts an ssh that survives Ctrl-C, because a command may still pass the signal on through it.
    /// </summary>
    public static Process StartTunnel(params IEnumerable<string> arguments) => OperatingSystem.IsWindows()
        ? Start(arguments)
        : Launch("/bin/sh", ["-c", "trap '' INT QUIT; exec ssh \"$@\"", "ssh", .. s_options, .. arguments]);

    private static Process Launch(string program, List<string> arguments)
    {
        try
        {
            return new OutsideProgram(program, arguments).Start();
        }
        catch (ProgramException)
        {
            throw new RefusedException("this command needs the program ssh; install OpenSSH's client");
        }
    }
}
