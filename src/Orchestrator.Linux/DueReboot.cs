namespace Orchestrator.Linux;

/// <summary>Debian and Ubuntu leave a file when an update works only after a reboot.</summary>
public static class DueReboot
{
    public static bool IsAnnounced => File.Exists("/run/reboot-required");
}
