using System.ComponentModel;
using System.Diagnostics;

namespace Orchestrator.Cli.Contexts;

/// <summary>Starts the user's <c>ssh</c>, so that its keys, aliases and jump hosts work.</summary>
internal static class SshProgram
{
    // With a RemoteCommand in the user's settings, ssh would refuse each command of ours.
    private static readonly string[] s_options =
        ["-T", "-o", "RemoteCommand=none", "-o", "ConnectTimeout=15", "-o", "ServerAliveInterval=10"];

    /// <summary>Starts ssh with pipes for its input, output and errors.</summary>
    public static Process Start(params IEnumerable<string> arguments)
    {
        try
        {
            return Process.Start(new ProcessStartInfo("ssh", [.. s_options, .. arguments])
            {
                RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
            })!;
        }
        catch (Win32Exception)
        {
            throw new RefusedException("this command needs the program ssh; install OpenSSH's client");
        }
    }
}
