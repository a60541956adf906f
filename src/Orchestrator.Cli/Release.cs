using System.Reflection;

namespace Orchestrator.Cli;

/// <summary>The release to which this program belongs.</summary>
internal static class Release
{
    public static string Version { get; } = typeof(Release).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "";

    /// <summary>Returns a text file that the build has put into this program, or null.</summary>
    public static string? FindResource(string name)
    {
        if (typeof(Release).Assembly.GetManifestResourceStream(name) is not { } resource)
            return null;
        using var reader = new StreamReader(resource);
        return reader.ReadToEnd();
    }
}
