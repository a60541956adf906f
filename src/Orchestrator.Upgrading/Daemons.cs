using System.Globalization;

namespace Orchestrator.Upgrading;

/// <summary>Restarts the daemons of this machine after their programs were replaced.</summary>
/// <param name="restartProgram">A program that restarts the daemons, or null if systemd runs them.</param>
public sealed class Daemons(string? restartProgram)
{
    private const int RestartsMost = 3;
    private static readonly string[] s_units = ["orcd-server.service", "orcd-agent.service"];
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(60);

    /// <summary>Returns whether this process runs in the systemd unit of a server or an agent.</summary>
    public static bool IsUnit()
    {
        var group = File.ReadAllText("/proc/self/cgroup");
        return Array.Exists(s_units, u => group.Contains($"/{u}", StringComparison.Ordinal));
    }

    /// <summary>
    /// Returns the systemd units of this release that run now. The list is saved before the upgrade, because a unit
    /// must be restarted even if it has failed meanwhile.
    /// </summary>
    public async Task<IReadOnlyList<string>> FindAsync()
    {
        var running = new List<string>();
        foreach (var unit in restartProgram is null ? s_units : [])
            if (await PropertyAsync(unit, "ActiveState") is "active" or "activating" or "reloading")
                running.Add(unit);
        return running;
    }

    public Task RestartAsync(IEnumerable<string> units) => restartProgram is null
        // Without --no-block, systemctl would wait until a server has started, and a server waits for the other servers
        // then.
        ? OtherProgram.RunAsync(s_limit, "systemctl", ["restart", "--no-block", .. units])
        : OtherProgram.RunAsync(s_limit, restartProgram, []);

    /// <summary>Returns an error if a unit has failed or restarts again and again, and null otherwise.</summary>
    public static async Task<string?> FindFailureAsync(IEnumerable<string> units)
    {
        foreach (var unit in units)
        {
            var state = await PropertyAsync(unit, "ActiveState");
            var restarts = await PropertyAsync(unit, "NRestarts");
            // NRestarts is ignored in the state "deactivating". The old program is still stopping then, so the number
            // may include restarts from before the upgrade.
            if (state == "failed" || (state is "active" or "activating"
                && int.TryParse(restarts, CultureInfo.InvariantCulture, out var count) && count >= RestartsMost))
                return $"{unit} fails with the new programs: {await LastMessageAsync(unit)}";
        }
        return null;
    }

    public static async Task<string> PropertyAsync(string unit, string name) =>
        (await OtherProgram.RunAsync(s_limit, "systemctl", ["show", "--value", $"--property={name}", unit])).Trim();

    public static async Task<string> LastMessageAsync(string unit)
    {
        try
        {
            // This filter selects the messages of the program itself. Those of systemd about the unit do not contain
            // the reason of a failure.
            var messages = await OtherProgram.RunAsync(
                s_limit, "journalctl", ["--no-pager", "--output=cat", "--lines=1", $"_SYSTEMD_UNIT={unit}"]);
            return messages.Trim() is { Length: > 0 } message ? message : "it has written no message";
        }
        catch (UpgradeException e)
        {
            return e.Message;
        }
    }
}
