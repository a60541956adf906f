using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Backups;

/// <summary>
/// Reads and writes backup files. A file begins with magic (8 bytes) and the salt of the password (16 bytes). An
/// <see cref="EncryptedStream"/> follows, which contains a <see cref="BackupHead"/> and a snapshot of the cluster's
/// state.
/// </summary>
public static class BackupFile
{
    private const int Format = 1;

    private static ReadOnlySpan<byte> Magic => "ORCBKUP\n"u8;

    /// <param name="output">The stream to which the backup is written.</param>
    /// <param name="state">The state of the cluster.</param>
    /// <param name="dataKey">The key that encrypts the cluster's secrets, or null if the cluster is locked.</param>
    /// <param name="password">The password of the backup.</param>
    /// <param name="now">The time of the backup.</param>
    public static void Write(Stream output, ClusterState state, byte[]? dataKey, string password, DateTimeOffset now)
    {
        output.Write(Magic);
        using var key = EncryptionKey.WriteSalt(output, password);
        using var content = new EncryptedStream(output, key);
        new BackupHead
        {
            Format = Format,
            ClusterId = state.Cluster?.Id ?? "",
            CreatedMs = now.ToUnixTimeMilliseconds(),
            DataKey = ByteString.CopyFrom(dataKey ?? []),
        }.WriteDelimitedTo(content);
        SnapshotFormat.Write(content, state, (long)state.Revision, (long)state.Term);
    }

    /// <exception cref="InvalidDataException">The file is no backup or damaged, or the password is wrong.</exception>
    public static Backup Read(Stream input, string password)
    {
        Span<byte> magic = stackalloc byte[Magic.Length];
        input.ReadAtLeast(magic, magic.Length, throwOnEndOfStream: false);
        if (!magic.SequenceEqual(Magic))
            throw new InvalidDataException("this file is not a backup of a cluster");
        using var key = EncryptionKey.ReadSalt(input, password);
        using var content = new DecryptedStream(input, key);
        var head = BackupHead.Parser.ParseDelimitedFrom(content);
        if (head.Format != Format)
            throw new InvalidDataException(
                $"this backup was made by a newer release of orcd (format {head.Format}, and this one reads format "
                + $"{Format}); install that release");
        var (state, _, _) = SnapshotFormat.Read(content);
        if (content.ReadByte() >= 0)
            throw new InvalidDataException("the backup is damaged: there is more data after its end");
        return new Backup(head, state);
    }
}
