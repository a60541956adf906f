using System.Buffers;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Http.Options;

/// <summary>Reads a path as the most lenient servers do. They decode it repeatedly, take a backslash for a slash, merge
/// slashes, and drop parameters after a semicolon.</summary>
internal static class LoosePath
{
    private const int DecodingsMax = 3;

    private static readonly SearchValues<char> s_special = SearchValues.Create("%\\;#");

    /// <returns>Null if some server would find a dot segment, a fragment or a NUL in the path.</returns>
    public static string? Read(string raw)
    {
        if (!raw.AsSpan().ContainsAny(s_special) && !raw.Contains("/.") && !raw.Contains("//"))
            return raw;
        var path = raw;
        for (var i = 0; i < DecodingsMax; i++)
            path = Uri.UnescapeDataString(path);
        var parts = Array.ConvertAll(path.Replace('\\', '/').Split('/'), part => part.Split(';')[0].Trim());
        if (raw.Contains('#') || path.Contains('\0') || path != Uri.UnescapeDataString(path) || parts.Any(IsDots))
            return null;
        return string.Concat(parts.Where((part, i) => part.Length > 0 || i == parts.Length - 1).Select(p => "/" + p));
    }

    /// <summary>True if a lenient server could take the path for one of the route.</summary>
    public static bool MayBelongTo(string path, HttpRoute route)
    {
        var own = route.Match() == PathMatch.Exact ? route.Path.AsSpan().TrimEnd('/') : route.Path;
        if (!path.AsSpan().StartsWith(own, StringComparison.OrdinalIgnoreCase))
            return false;
        var rest = path.AsSpan(own.Length);
        return rest is "" or "/" or ['?' or '#', ..] || route.Match() == PathMatch.Prefix
            || (route.Match() == PathMatch.Segments && (own is "/" || rest[0] == '/'));
    }

    private static bool IsDots(string part) => part is "." or ".." or ['.', '.', '?' or '#', ..];
}
