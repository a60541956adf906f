using System.Text.RegularExpressions;

namespace Orchestrator.DockerApi.Wire;

internal static partial class ApiVersions
{
    public static Version Oldest { get; } = new(1, 24);

    public static Version Newest { get; } = new(1, 54);

    /// <summary>Takes the version from the beginning of a path. A path without one means the newest.</summary>
    public static (int Minor, string Path) Split(string path)
    {
        if (Prefix().Match(path) is not { Success: true } prefix)
            return (Newest.Minor, path);
        var version = Version.Parse(prefix.Groups[1].Value);
        if (version > Newest)
            throw DockerException.Invalid(
                $"client version {version} is too new. Maximum supported API version is {Newest}");
        return version >= Oldest ? (version.Minor, path[prefix.Length..]) : throw DockerException.Invalid(
            $"client version {version} is too old. Minimum supported API version is {Oldest}");
    }

    [GeneratedRegex(@"^/v([0-9]{1,6}\.[0-9]{1,6})(?=/)")]
    private static partial Regex Prefix();
}
