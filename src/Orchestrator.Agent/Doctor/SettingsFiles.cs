namespace Orchestrator.Agent.Doctor;

/// <summary>
/// Reads the settings of the operating system. A file or directory that cannot be read counts as empty, because a
/// link without a target is common there, and must not end an examination.
/// </summary>
internal static class SettingsFiles
{
    public static string[] Lines(string file) => OrNothing(() => File.ReadAllLines(file));

    public static string[] In(string directory) => OrNothing(() => Directory.GetFiles(directory, "*.conf"));

    private static string[] OrNothing(Func<string[]> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
