namespace Orchestrator.Dockerfiles.Matching;

/// <summary>Joins paths in an image as text. Symbolic links are not followed.</summary>
internal static class ImagePath
{
    /// <summary>Returns an absolute path without "." and "..". An absolute <paramref name="path"/> replaces the
    /// directory.</summary>
    public static string Combine(string directory, string path)
    {
        var parts = new List<string>();
        foreach (var part in (path.StartsWith('/') ? path : $"{directory}/{path}").Split('/'))
            if (part == ".." && parts.Count > 0)
                parts.RemoveAt(parts.Count - 1);
            else if (part is not ("" or "." or ".."))
                parts.Add(part);
        return "/" + string.Join('/', parts);
    }

    /// <summary>Returns the destination of a copy. It ends with a slash if the user named a directory, such as "." or
    /// "app/".</summary>
    public static string Destination(string directory, string path)
    {
        var isDirectory = path is "" or "." or ".." || path.EndsWith('/')
            || path.EndsWith("/.", StringComparison.Ordinal)
            || path.EndsWith("/..", StringComparison.Ordinal);
        return Combine(directory, path) is { Length: > 1 } full && isDirectory ? full + "/" : Combine(directory, path);
    }
}
