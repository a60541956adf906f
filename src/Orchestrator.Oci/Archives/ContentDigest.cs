using System.Security.Cryptography;
using System.Text;

namespace Orchestrator.Oci.Archives;

/// <summary>Makes digests of a tar that leave out the accidents of a checkout, which are its umask and its owner.
/// </summary>
/// <param name="IsWritable">True if containers may write to the files.</param>
public sealed record ContentDigest(bool IsWritable)
{
    private const uint GroupWrites = 0x10, OthersWrite = 0x2, OthersRead = 0x4, ModesWithoutSetId = 0x3ff;

    /// <summary>The owner of the checkout. Null stands for that of the first entry.</summary>
    public (uint Uid, uint Gid)? UsualOwner { get; init; }

    /// <summary>True if the umask of the checkout lets all users write.</summary>
    public bool IsOpenToAll { get; init; }

    /// <summary>Returns a digest for each part, which is a path in the archive. The empty one is the whole.</summary>
    /// <exception cref="InvalidDataException">The archive is malformed.</exception>
    public List<byte[]> Of(byte[] tar, IEnumerable<string> parts)
    {
        var reader = new TarReader(new MemoryStream(tar));
        var entries = new List<(string Name, string Content, TarEntry Entry)>();
        while (reader.Next() is { } entry)
            entries.Add((ArchiveListing.NameOf(entry), ArchiveListing.ContentOf(entry, reader) ?? "", entry));
        // Only the node of a writable directory knows whether it lacks a chosen owner, or the mode of the top.
        var isOfNode = IsWritable && entries is [{ Name: "" }, ..];
        var usual = UsualOwner ?? entries.Select(each => (each.Entry.Uid, each.Entry.Gid)).FirstOrDefault();
        var lines = entries.Skip(isOfNode ? 1 : 0).Select(each => (each.Name, Text: FormattableString.Invariant(
            $"{each.Name}\0{each.Content}\0{ModeOf(each.Entry)}\0{(isOfNode ? null : OwnerOf(each.Entry, usual))}\0")))
            .ToList();
        byte[] DigestOf(string part) => SHA256.HashData(Encoding.UTF8.GetBytes(
            string.Concat(lines.Where(line => IsWithin(line.Name, part)).Select(line => line.Text))));
        return [.. parts.Select(DigestOf)];
    }

    private static bool IsWithin(string name, string part) =>
        part.Length == 0 || $"{name}/".StartsWith($"{part}/", StringComparison.Ordinal);

    // The owner decides who can read a private file, so it counts even if it is the usual one.
    private static (uint, uint)? OwnerOf(TarEntry entry, (uint, uint) usual) =>
        (entry.Uid, entry.Gid) == usual && (entry.Mode & OthersRead) != 0 ? null : (entry.Uid, entry.Gid);

    // People open a file to all users on purpose, so that a container can write to it.
    private uint ModeOf(TarEntry entry) => entry.Kind == TarEntryKind.SymbolicLink ? 0
        : entry.Mode & ModesWithoutSetId & ~GroupWrites & (IsWritable && !IsOpenToAll ? uint.MaxValue : ~OthersWrite);
}
