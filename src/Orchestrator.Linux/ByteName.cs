using System.Text;

namespace Orchestrator.Linux;

/// <summary>Converts paths of files, which need not be valid UTF-8. They are kept as strings in which each
/// character is one byte, so that different names stay different.</summary>
public static class ByteName
{
    /// <summary>Converts text that a user wrote.</summary>
    public static string FromText(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    public static string FromBytes(ReadOnlySpan<byte> name) => Encoding.Latin1.GetString(name);

    public static byte[] ToBytes(string name) => Encoding.Latin1.GetBytes(name);

    /// <summary>Returns the name for messages and patterns.</summary>
    public static string ToText(string name) =>
        Ascii.IsValid(name) ? name : Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(name));

    public static string Join(string parent, string name) => parent.Length == 0 ? name : $"{parent}/{name}";

    /// <summary>Splits a path into the directory and the last name.</summary>
    public static (string Parent, string Name) Split(string path) =>
        path.LastIndexOf('/') is >= 0 and var slash ? (path[..slash], path[(slash + 1)..]) : ("", path);

    /// <summary>Removes ".", "..", and needless slashes. The path cannot leave the root.</summary>
    public static string Clean(string path)
    {
        var parts = new List<string>();
        foreach (var part in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (part == ".." && parts.Count > 0)
                parts.RemoveAt(parts.Count - 1);
            else if (part is not ("." or ".."))
                parts.Add(part);
        }
        return string.Join('/', parts);
    }
}
