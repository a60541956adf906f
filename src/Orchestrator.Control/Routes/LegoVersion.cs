using System.Globalization;
using System.Text.RegularExpressions;

namespace Orchestrator.Control.Routes;

/// <summary>Recognizes the releases of lego that have other flags and account files than version 4.</summary>
internal static partial class LegoVersion
{
    private const int Supported = 4;

    /// <param name="output">The output of <c>lego --version</c>. Debian's program names no number there.</param>
    /// <returns>The reason why this program cannot be used, or null.</returns>
    public static string? FindObstacle(string program, string output) =>
        Number().Match(output) is { Success: true } found
        && int.Parse(found.Groups[1].ValueSpan, CultureInfo.InvariantCulture) is > Supported and var version
            ? $"{program} is lego {version}, but Orchestrator needs lego {Supported}; replace it on each server"
            : null;

    [GeneratedRegex("version:? v?([0-9]{1,4})[.]")]
    private static partial Regex Number();
}
