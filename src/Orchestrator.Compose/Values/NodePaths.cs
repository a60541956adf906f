namespace Orchestrator.Compose.Values;

/// <summary>Gives the paths of the user's machine their form on the nodes, which run Linux.</summary>
internal static class NodePaths
{
    /// <param name="written">The path in the compose file.</param>
    /// <param name="local">The absolute path on this machine.</param>
    public static string Of(string written, string local) =>
        !OperatingSystem.IsWindows() ? local : written.StartsWith('/') ? written : FromWindows(local);

    /// <summary>Turns <c>C:\shop\data</c> into <c>/c/shop/data</c>.</summary>
    public static string FromWindows(string path) =>
        (path is [var drive, ':', .. var rest] ? $"/{char.ToLowerInvariant(drive)}{rest}" : path).Replace('\\', '/');
}
