using Orchestrator.Execution;

namespace Orchestrator.Daemon;

/// <summary>Asks systemd about the machine.</summary>
internal static class SystemState
{
    private const string Mark = "/run/systemd/system";

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);

    /// <summary>True if the machine shuts down or restarts. False if no systemd answers.</summary>
    public static async Task<bool> IsStoppingAsync()
    {
        if (!Directory.Exists(Mark))
            return false;
        try
        {
            // The exit code is 0 only for the state "running".
            var state = await new OutsideProgram("systemctl", "is-system-running").TryRunAsync(AnswerTimeout);
            return state.Text.Trim() == "stopping";
        }
        catch (ProgramException)
        {
            return false;
        }
    }
}
