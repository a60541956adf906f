namespace Orchestrator.Agent.Doctor;

/// <summary>The kernel settings that a machine applies at its next boot.</summary>
internal static class BootSettings
{
    // A file hides those of the same name in later directories.
    private static readonly string[] s_directories = ["etc/sysctl.d", "run/sysctl.d", "usr/lib/sysctl.d"];

    /// <summary>Returns the file that turns IP forwarding off, or an empty text. The last setting counts.</summary>
    public static string ForwardingOffIn(string root)
    {
        var last = Files(root).SelectMany(file => SettingsFiles.Lines(file).Select(line => (file, Words: Words(line))))
            .LastOrDefault(s => s.Words is ["net.ipv4.ip_forward" or "-net.ipv4.ip_forward", _]);
        return last.Words is [_, "0"] ? last.file : "";
    }

    // Like sysctl(8), this orders all files by their names, whatever their directory.
    private static IEnumerable<string> Files(string root) => s_directories
        .SelectMany(directory => SettingsFiles.In(Path.Combine(root, directory)))
        .DistinctBy(Path.GetFileName).OrderBy(Path.GetFileName, StringComparer.Ordinal)
        .Append(Path.Combine(root, "etc/sysctl.conf"));

    private static string[] Words(string line) =>
        line.Replace(" ", "", StringComparison.Ordinal).Replace('/', '.').Split('=');
}
