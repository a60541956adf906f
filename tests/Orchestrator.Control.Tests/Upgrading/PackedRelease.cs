using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace Orchestrator.Tests.Upgrading;

/// <summary>
/// Makes release archives like those of <c>make package</c>, but with shell scripts instead of the programs.
/// </summary>
internal static class PackedRelease
{
    public static TarEntry File(string name, string content, UnixFileMode mode = (UnixFileMode)0b111_101_101) =>
        new GnuTarEntry(TarEntryType.RegularFile, name)
        {
            Mode = mode, DataStream = new MemoryStream(Encoding.UTF8.GetBytes(content)),
        };

    public static byte[] Pack(params IEnumerable<TarEntry> entries)
    {
        using var archive = new MemoryStream();
        using (var zipped = new GZipStream(archive, CompressionLevel.Fastest, leaveOpen: true))
        using (var tar = new TarWriter(zipped))
            foreach (var entry in entries)
                tar.WriteEntry(entry);
        return archive.ToArray();
    }

    /// <summary>Returns the archive of a complete release, whose programs print its version.</summary>
    public static byte[] Of(string version) =>
        Pack(new[] { "orc", "orcd", "orc-runtime" }.Select(p => File($"release/bin/{p}", Program(version))));

    public static string Program(string version) => $"#!/bin/sh\necho {version}\n";

    public static string Digest(byte[] archive) => Convert.ToHexStringLower(SHA256.HashData(archive));
}
