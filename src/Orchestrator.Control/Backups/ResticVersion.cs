using Orchestrator.Execution;

namespace Orchestrator.Control.Backups;

/// <summary>Finds out whether the restic of this server can use the repositories of the cluster.</summary>
internal static class ResticVersion
{
    private static readonly Version Needed = new Version(0, 14);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns the version if it is too old, and otherwise null. A restic that is missing or fails shows
    /// that itself when it is used.</summary>
    public static async Task<string?> FindOutdatedAsync(string program, CancellationToken cancellation)
    {
        try
        {
            var restic = new OutsideProgram(program, "version") { Pipes = ProgramPipes.Output };
            var said = System.Text.Encoding.UTF8.GetString((await restic.TryRunAsync(Timeout, cancellation)).Output);
            return said.Split(' ', '-') is ["restic", var text, ..] && Version.TryParse(text, out var version)
                && version < Needed ? version.ToString() : null;
        }
        catch (ProgramException)
        {
            return null;
        }
    }
}
