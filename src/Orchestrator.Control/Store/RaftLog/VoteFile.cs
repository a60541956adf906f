using System.Buffers.Binary;
using DotNext.Net.Cluster;
using Orchestrator.Linux;

namespace Orchestrator.Control.Store.RaftLog;

/// <summary>The present Raft term and this server's vote in it. The file says whether it has voted (1 byte), for whom
/// (28), and the term (8, little-endian). It is overwritten in place, so a full disk prevents no election.</summary>
internal sealed class VoteFile
{
    public const int Size = TermAt + 8;
    private const int TermAt = 1 + 28;

    private readonly string _path;
    private volatile byte[] _bytes;

    /// <summary>Opens a checked file, or begins a new one.</summary>
    public VoteFile(string directory)
    {
        (_path, _bytes) = (PathIn(directory), Read(directory));
        if (_bytes.Length == Size)
            return;
        Save(0, null);
        DurableFile.FlushDirectory(directory);
    }

    public long Term => TermIn(_bytes);

    public ClusterMemberId? VotedFor =>
        _bytes is var vote && HasVoted(vote) ? new ClusterMemberId(vote.AsSpan(1)) : null;

    public static string PathIn(string directory) => Path.Combine(directory, "state");

    /// <summary>Returns the bytes of the file, or none if it is missing.</summary>
    public static byte[] Read(string directory) =>
        File.Exists(PathIn(directory)) ? File.ReadAllBytes(PathIn(directory)) : [];

    public static long TermIn(ReadOnlySpan<byte> vote) => BinaryPrimitives.ReadInt64LittleEndian(vote[TermAt..]);

    public static bool HasVoted(ReadOnlySpan<byte> vote) => vote[0] != 0;

    /// <summary>Writes and flushes the file. Only one call may run at a time.</summary>
    public void Save(long term, ClusterMemberId? votedFor)
    {
        var bytes = new byte[Size];
        bytes[0] = votedFor is null ? (byte)0 : (byte)1;
        votedFor?.Format(bytes.AsSpan(1));
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(TermAt), term);
        using var file = File.OpenHandle(
            _path, FileMode.OpenOrCreate, FileAccess.Write, options: FileOptions.WriteThrough);
        RandomAccess.Write(file, bytes, 0);
        _bytes = bytes;
    }
}
