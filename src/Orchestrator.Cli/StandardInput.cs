namespace Orchestrator.Cli;

/// <summary>Looks at the standard input of this process without reading it.</summary>
internal static class StandardInput
{
    /// <summary>Compares the group of this process with the one that has the terminal. Only Linux tells them.
    /// </summary>
    public static bool IsInForeground() => !OperatingSystem.IsLinux()
        || (File.Exists("/proc/self/stat") && File.ReadAllText("/proc/self/stat").Split(") ")[^1].Split(' ')
            is [_, _, var own, _, _, var foreground, ..] && own == foreground);
}
