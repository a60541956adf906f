using System.Formats.Tar;
using System.IO.Compression;
using System.Text;

namespace Orchestrator.Tests.Cli.Packages;

/// <summary>Makes archives of releases. Each program consists of an ELF header and its version.</summary>
internal static class TestArchive
{
    private const int HeaderBytes = 20;

    public static byte[] Program(string architecture, string version) =>
    [
        .. "\u007fELF"u8, 2, 1, .. new byte[12], (byte)(architecture == "amd64" ? 62 : 183), 0,
        .. Encoding.ASCII.GetBytes(version),
    ];

    public static byte[] Of(string architecture, string version) =>
        Pack(("orc", Program(architecture, version)), ("orcd", Program(architecture, version)));

    public static byte[] Pack(params (string Name, byte[] Content)[] programs)
    {
        using var archive = new MemoryStream();
        using (var tar = new TarWriter(new GZipStream(archive, CompressionLevel.NoCompression)))
            foreach (var (name, content) in programs)
                tar.WriteEntry(new GnuTarEntry(TarEntryType.RegularFile, $"release/bin/{name}")
                {
                    DataStream = new MemoryStream(content), ModificationTime = DateTimeOffset.UnixEpoch,
                });
        return archive.ToArray();
    }

    /// <summary>Returns the architecture and the version of an archive that <see cref="Of"/> has made.</summary>
    public static (string Architecture, string Version) Read(byte[] archive)
    {
        using var tar = new TarReader(new GZipStream(new MemoryStream(archive), CompressionMode.Decompress));
        using var content = new MemoryStream();
        tar.GetNextEntry()!.DataStream!.CopyTo(content);
        var program = content.ToArray();
        return (program[18] == 62 ? "amd64" : "arm64", Encoding.ASCII.GetString(program.AsSpan(HeaderBytes)));
    }
}
