using System.IO.Compression;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Orchestrator.Model;

namespace Orchestrator.Backups;

/// <summary>
/// The backup of a volume. It is encrypted like a <see cref="BackupFile"/>, and contains a <see cref="BackupHead"/> and
/// a compressed tar. It is written and read in pieces, because a volume may be larger than the memory.
/// </summary>
public sealed class VolumeBackupFile : IDisposable
{
    private const int Format = 1;

    private readonly EncryptionKey _key;

    private VolumeBackupFile(EncryptionKey key, BackupHead head, Stream tar) => (_key, Head, Tar) = (key, head, tar);

    public BackupHead Head { get; }

    /// <summary>The files. Reading throws an <see cref="InvalidDataException"/> at a damaged part.</summary>
    public Stream Tar { get; }

    private static ReadOnlySpan<byte> Magic => "ORCVOLB\n"u8;

    /// <summary>True if a file begins like such a backup. The stream must be able to seek.</summary>
    public static bool IsOne(Stream file)
    {
        Span<byte> start = stackalloc byte[Magic.Length];
        file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        file.Position = 0;
        return start.SequenceEqual(Magic);
    }

    /// <summary>
    /// Returns the pieces of the file. Each is valid until the next one is requested. If <paramref name="tar"/> fails,
    /// the file gets no end, so nobody can take it for a complete backup.
    /// </summary>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> WriteAsync(
        BackupHead head, string password, IAsyncEnumerable<ReadOnlyMemory<byte>> tar,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var written = new MemoryStream();
        using var key = EncryptionKey.WriteStart(written, Magic, password);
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
        var key = EncryptionKey.ReadStart(input, Magic, password)
            ?? throw new InvalidDataException("this file is not a backup of a volume");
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
}
