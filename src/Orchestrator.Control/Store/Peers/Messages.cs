using System.Buffers;
using System.Text;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Orchestrator.Control.Store.Peers;

/// <summary>The kinds of messages between servers. Their values are part of the protocol.</summary>
internal enum FrameKind : byte
{
    Hello = 1,
    PreVote = 2,
    Vote = 3,
    Append = 4,
    Snapshot = 5,
    SnapshotBytes = 6,
    Synchronize = 7,

    /// <summary>Asks whether the server's disk has free space for the log.</summary>
    Room = 8,

    /// <summary>Reports that the request is still being processed.</summary>
    Working = 64,
    Answer = 65,

    /// <summary>The receiver accepts the offered snapshot, and asks for its bytes.</summary>
    Continue = 66,
}

internal interface IMessage
{
    void WriteTo(IBufferWriter<byte> output);
}

/// <summary>
/// The first message on every connection. It has the sender's Raft address, and the version of the code that computes
/// the state from the log.
/// </summary>
internal sealed record Hello(string Address, int StateVersion) : IMessage
{
    private const int Protocol = 1;

    public void WriteTo(IBufferWriter<byte> output)
    {
        output.Add(Protocol);
        output.Add(StateVersion);
        output.Write(Encoding.UTF8.GetBytes(Address));
    }

    /// <exception cref="NotSupportedException">The sender uses another version of the messages.</exception>
    public static Hello Parse(ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        if (fields.Int32() is var protocol && protocol != Protocol)
            throw new NotSupportedException(
                $"it uses version {protocol} of the protocol between servers, and this release of orcd knows version "
                + $"{Protocol}; install the same release on both");
        var stateVersion = fields.Int32();
        return new(Encoding.UTF8.GetString(fields.Rest.Span), stateVersion);
    }
}

/// <summary>
/// Asks a member to vote for the sender, or, before an election, only whether it would do so. The index and the term
/// are those of the sender's last log entry.
/// </summary>
internal readonly record struct VoteRequest(long Term, long LastIndex, long LastTerm) : IMessage
{
    public void WriteTo(IBufferWriter<byte> output)
    {
        output.Add(Term);
        output.Add(LastIndex);
        output.Add(LastTerm);
    }

    public static VoteRequest Parse(ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        return new(fields.Int64(), fields.Int64(), fields.Int64());
    }
}

internal readonly record struct SynchronizeRequest(long CommitIndex) : IMessage
{
    public void WriteTo(IBufferWriter<byte> output) => output.Add(CommitIndex);

    public static SynchronizeRequest Parse(ReadOnlyMemory<byte> bytes) => new(new FieldReader(bytes).Int64());
}

internal readonly record struct RoomRequest : IMessage
{
    public void WriteTo(IBufferWriter<byte> output)
    {
    }
}

/// <summary>Sends log entries to a follower, in the format of <see cref="EntryChunk"/>.</summary>
internal readonly record struct AppendRequest(long Term, long PrevIndex, long PrevTerm, long CommitIndex, int Count, ReadOnlyMemory<byte> Entries)
    : IMessage
{
    public void WriteTo(IBufferWriter<byte> output)
    {
        output.Add(Term);
        output.Add(PrevIndex);
        output.Add(PrevTerm);
        output.Add(CommitIndex);
        output.Add(Count);
        output.Write(Entries.Span);
    }

    public static AppendRequest Parse(ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        return new(fields.Int64(), fields.Int64(), fields.Int64(), fields.Int64(), fields.Int32(), fields.Rest);
    }
}

/// <summary>Offers a snapshot of <paramref name="Length"/> bytes, with its list of members.</summary>
internal sealed record SnapshotRequest(long Term, long Index, long SnapshotTerm, long Length, long MembersVersion, ReadOnlyMemory<byte> Members)
    : IMessage
{
    public void WriteTo(IBufferWriter<byte> output)
    {
        output.Add(Term);
        output.Add(Index);
        output.Add(SnapshotTerm);
        output.Add(Length);
        output.Add(MembersVersion);
        output.Write(Members.Span);
    }

    public static SnapshotRequest Parse(ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        return new(fields.Int64(), fields.Int64(), fields.Int64(), fields.Int64(), fields.Int64(), fields.Rest.ToArray());
    }
}

/// <summary>
/// The answer to every request, with the Raft term of the answering server and an index of its log. The meaning of the
/// value depends on the request: a vote, a <see cref="HeartbeatResult"/>, whether the server leads, or whether its disk
/// has room.
/// </summary>
internal readonly record struct Answer(long Term, byte Value, long Index) : IMessage
{
    public void WriteTo(IBufferWriter<byte> output)
    {
        output.Add(Term);
        output.Add(Value);
        output.Add(Index);
    }

    public static Answer Parse(ReadOnlyMemory<byte> bytes)
    {
        var fields = new FieldReader(bytes);
        return new(fields.Int64(), fields.Byte(), fields.Int64());
    }
}
