using System.IO.Compression;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Orchestrator.Model;

namespace Orchestrator.Backups;

/// <summary>
/// The backup of a volume. It begins with magic (8 bytes), the salt of the password (16 bytes) and that of the file (32
/// bytes). An <see cref="EncryptedStream"/> follows, with a <see cref="BackupHead"/> and a compressed tar. It is
/// written and read in pieces, because a volume may be larger than the memory.
/// </summary>
public sealed class VolumeBackupFile : IDisposable
{
    private const int Format = 1;

    private readonly EncryptionKey _key;

    private VolumeBackupFile(EncryptionKey key, BackupHead head, Stream tar) => (_key, Head, Tar) = (key, head, tar);

    public BackupHead Head { get; }

    /// <summary>The files. Reading throws an <see cref="InvalidDataException"/> at a damaged part.</summary>
    public Stream Tar { get; }

    private static ReadOnlySpan<byte> Magic => "ORCVOL2\n"u8;

    // Releases up to 0.7.0 know only this form, in which each file has a slow derivation of its own.
    private static ReadOnlySpan<byte> OneSaltMagic => "ORCVOLB\n"u8;

    /// <summary>True if a file begins like such a backup. The stream must be able to seek.</summary>
    public static bool IsOne(Stream file)
    {
        var magic = ReadMagic(file);
        file.Position = 0;
        return Magic.SequenceEqual(magic) || OneSaltMagic.SequenceEqual(magic);
    }

    /// <summary>
    /// Returns the pieces of the file. Each is valid until the next one is requested. If <paramref name="tar"/> fails,
    /// the file gets no end, so nobody can take it for a complete backup.
    /// </summary>
    /// <param name="formatLevel">The level of the cluster, because each of its servers must be able to read the file.
    /// </param>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> WriteAsync(
        BackupHead head, string password, int formatLevel, IAsyncEnumerable<ReadOnlyMemory<byte>> tar,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var written = new MemoryStream();
        using var key = WriteStart(written, password, formatLevel);
        using (var content = new EncryptedStream(written, key))
        {
            new BackupHead(head) { Format = Format }.WriteDelimitedTo(content);
            using var compressed = new ZLibStream(content, CompressionLevel.Fastest, leaveOpen: true);
            await foreach (var piece in tar.WithCancellation(cancellation))
            {
                compressed.Write(piece.Span);
                yield return written.GetBuffer().AsMemory(0, (int)written.Length);
                written.SetLength(0);
            }
        }
        yield return written.ToArray();
    }

    /// <exception cref="InvalidDataException">The file is no backup or damaged, or the password is wrong.</exception>
    public static VolumeBackupFile Open(Stream input, string password)
    {
        var key = ReadStart(input, password);
        try
        {
            var content = new DecryptedStream(input, key);
            var head = BackupHead.Parser.ParseDelimitedFrom(content);
            return head.Format == Format ? new(key, head, new ZLibStream(content, CompressionMode.Decompress))
                : throw new InvalidDataException(
                    $"this backup was made by a newer release (format {head.Format}, and this one reads format "
                    + $"{Format}); install that release");
        }
        catch
        {
            key.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        Tar.Dispose();
        _key.Dispose();
    }

    private static EncryptionKey WriteStart(Stream output, string password, int formatLevel)
    {
        var hasTwoSalts = formatLevel >= FormatLevel.Eighth;
        output.Write(hasTwoSalts ? Magic : OneSaltMagic);
        return hasTwoSalts ? EncryptionKey.WriteTwoSalts(output, password) : EncryptionKey.WriteSalt(output, password);
    }

    private static EncryptionKey ReadStart(Stream input, string password)
    {
        var magic = ReadMagic(input);
        return Magic.SequenceEqual(magic) ? EncryptionKey.ReadTwoSalts(input, password)
            : OneSaltMagic.SequenceEqual(magic) ? EncryptionKey.ReadSalt(input, password)
            : throw new InvalidDataException("this file is not a backup of a volume");
    }

    private static byte[] ReadMagic(Stream input)
    {
        var magic = new byte[Magic.Length];
        input.ReadAtLeast(magic, magic.Length, throwOnEndOfStream: false);
        return magic;
    }
}
