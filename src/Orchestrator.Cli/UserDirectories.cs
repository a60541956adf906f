namespace Orchestrator.Cli;

/// <summary>The directories in which <c>orc</c> keeps files for its user. They may not exist yet.</summary>
internal static class UserDirectories
{
    public static string Settings => Find("XDG_CONFIG_HOME", ".config");

    public static string Cache => Find("XDG_CACHE_HOME", ".cache");

    private static string Home => Environment.GetEnvironmentVariable("HOME") is { Length: > 0 } home ? home
        : Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);

    private static string Find(string variable, string inHome) => Path.Combine(
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } named ? named : Path.Combine(Home, inHome),
        "orchestrator");
}
