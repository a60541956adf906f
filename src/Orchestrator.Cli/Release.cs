using System.Reflection;

namespace Orchestrator.Cli;

/// <summary>The release to which this program belongs.</summary>
internal static class Release
{
    public static string Version { get; } = typeof(Release).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0] ?? "";
}
