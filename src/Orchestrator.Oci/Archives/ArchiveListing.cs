using System.Security.Cryptography;
using Orchestrator.Linux;

namespace Orchestrator.Oci.Archives;

/// <summary>Describes the entries of a tar by short texts, so that they can be compared with files on a disk.</summary>
public static class ArchiveListing
{
    public const string Directory = "directory";

    private const int HashBytes = 16;
    private const uint ModesWithoutSetId = 0x3ff;

    /// <summary>Lists the files, links and directories. The top has the empty name. Of equal names, only the first
    /// counts.</summary>
    /// <exception cref="InvalidDataException">The archive is malformed.</exception>
    public static IEnumerable<(string Name, string Content, uint Mode, uint Sender)> Of(byte[] tar)
    {
        var (reader, names) = (new TarReader(new MemoryStream(tar)), new HashSet<string>(StringComparer.Ordinal));
        while (reader.Next() is { } entry)
            if (ContentOf(entry, reader) is { } content && names.Add(NameOf(entry)))
                yield return (NameOf(entry), content, entry.Mode & ModesWithoutSetId, entry.DeviceMajor);
    }

    /// <summary>Marks an entry with the number of its sender, in a field that only devices use. The mark is a part of
    /// the tar's digest, so no checkout gets a version that has the rights of another one.</summary>
    public static TarEntry WithSender(TarEntry entry, uint sender) => entry with { DeviceMajor = sender };

#pragma warning disable CA1416 // This method of the project Linux only handles text, so it works on each system.
    public static string NameOf(TarEntry entry) => ByteName.Clean(entry.DisplayName);
#pragma warning restore CA1416

    public static string OfFile(ReadOnlySpan<byte> sha256) => $"file {Convert.ToHexStringLower(sha256[..HashBytes])}";

    public static string OfLink(ReadOnlySpan<byte> target) =>
        $"link {Convert.ToHexStringLower(SHA256.HashData(target).AsSpan(0, HashBytes))}";

    internal static string? ContentOf(TarEntry entry, TarReader reader) => entry.Kind switch
    {
        TarEntryKind.Directory => Directory,
        TarEntryKind.SymbolicLink => OfLink(entry.LinkName),
        TarEntryKind.Regular when entry.SparseMap is null => OfFile(Hash(reader)),
        _ => null,
    };

    private static byte[] Hash(TarReader reader)
    {
        using var sha = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        while (reader.ReadData() is { IsEmpty: false } part)
            sha.AppendData(part);
        return sha.GetHashAndReset();
    }
}
