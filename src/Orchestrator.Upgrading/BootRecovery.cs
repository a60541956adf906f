using System.Text;
using Orchestrator.Execution;
using Orchestrator.Linux;

namespace Orchestrator.Upgrading;

/// <summary>
/// Installs a systemd unit while new programs are on trial after an upgrade. If the machine restarts during the trial,
/// the unit puts the old programs back before the daemons start.
/// </summary>
internal sealed class BootRecovery(UpgradeDirectory directory, ProgramFiles programs)
{
    private const string Units = "/etc/systemd/system", Name = "orcd-upgrade-recovery.service";
    private const string Wanted = $"{Units}/multi-user.target.wants";

    public void Install(IEnumerable<string> arguments)
    {
        var unit = $"""
            [Unit]
            Description=Return to the old programs of Orchestrator after an interrupted upgrade
            ConditionPathExists={programs.MarkFile}
            RequiresMountsFor={directory.Path}
            Before=orcd-server.service orcd-agent.service

            [Service]
            Type=oneshot
            ExecStart={string.Join(' ', arguments.Prepend(directory.Upgrader).Select(Quote))}

            """;
        AtomicFile.Write($"{Units}/{Name}", Encoding.UTF8.GetBytes(unit));
        File.SetUnixFileMode($"{Units}/{Name}", (UnixFileMode)0b110_100_100);
        Directory.CreateDirectory(Wanted);
        FileSystem.Remove($"{Wanted}/{Name}");
        FileSystem.MakeSymbolicLink($"{Units}/{Name}", $"{Wanted}/{Name}");
        DurableFile.FlushDirectory(Wanted);
    }

    // Percent signs are doubled, because systemd would otherwise replace "%" and the next letter in a unit file.
    private static string Quote(string argument) => $"\"{argument.Replace("%", "%%", StringComparison.Ordinal)}\"";

    public static void Remove()
    {
        DurableFile.Delete($"{Wanted}/{Name}");
        DurableFile.Delete($"{Units}/{Name}");
    }
}
