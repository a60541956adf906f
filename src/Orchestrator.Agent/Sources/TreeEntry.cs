using System.Globalization;
using System.Text;

namespace Orchestrator.Agent.Sources;

/// <summary>A file, link, directory or submodule of a commit.</summary>
/// <param name="Path">The path in the checkout. It need not be UTF-8.</param>
internal sealed record TreeEntry(string Mode, string Id, long Size, byte[] Path)
{
    private const int NameBytesMost = 255, PathBytesMost = 3000, DepthMost = 100;
    private const uint FileMode = 0x1A4, ProgramMode = 0x1ED;

    public string Name { get; } = Encoding.UTF8.GetString(Path);

    public bool IsSubmodule => Mode == "160000";

    public bool IsDirectory => Mode == "040000" || IsSubmodule;

    public bool IsLink => Mode == "120000";

    public uint Permissions => Mode == "100755" ? ProgramMode : FileMode;

    /// <summary>False if the path could leave the checkout, would pass for Git's own data, or is too long.</summary>
    public bool HasSafePath => Path.Length <= PathBytesMost
        && Encoding.Latin1.GetString(Path).Split('/') is { Length: <= DepthMost } names
        && names.All(name => name is { Length: > 0 and <= NameBytesMost } and not ("." or ".." or ".git"));

    /// <summary>Parses the output of `git ls-tree -z --long`.</summary>
    /// <param name="prefix">The path of the submodule with a slash; empty for the repository itself.</param>
    /// <exception cref="DamagedCopyException">An object is missing.</exception>
    public static List<TreeEntry> Parse(ReadOnlySpan<byte> listing, byte[] prefix)
    {
        var entries = new List<TreeEntry>();
        foreach (var range in listing.Split((byte)0))
            if (listing[range].IndexOf((byte)'\t') is > 0 and var tab)
                entries.Add(Of(listing[range][..tab], [.. prefix, .. listing[range][(tab + 1)..]]));
        return entries;
    }

    private static TreeEntry Of(ReadOnlySpan<byte> facts, byte[] path)
    {
        var words = Encoding.ASCII.GetString(facts).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (words[1] != "blob")
            return new TreeEntry(words[0], words[2], 0, path);
        return long.TryParse(words[3], NumberStyles.None, CultureInfo.InvariantCulture, out var size)
            ? new TreeEntry(words[0], words[2], size, path) : throw DamagedCopyException.Because("a file is missing");
    }
}
