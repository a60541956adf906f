using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store.Members;
using Orchestrator.Control.Store.RaftLog;

namespace Orchestrator.Control.Store;

/// <summary>
/// Checks a server's data before it is used. After a crash, the last write to the log may be missing or incomplete,
/// which is accepted. All other damage means that this server may have lost entries that it has acknowledged. The
/// witness (<see cref="LogWitness"/>) is a second file that records the last acknowledged entry.
/// </summary>
internal static class DataCheck
{
    /// <summary>
    /// Both the vote file and the witness contain the Raft term, which grows slowly. If the term in the vote file is
    /// higher by more than this number, the vote file is treated as damaged.
    /// </summary>
    private const long TermsMax = 1_000_000;

    private const int MembersVersionSize = 8;

    /// <summary>
    /// True if a server has used this directory. The file with the members does not count, because it is written before
    /// there is any data.
    /// </summary>
    public static bool IsUsed(string directory) => File.Exists(Path.Combine(directory, "witness")) || Directory.Exists(Path.Combine(directory, "wal"));

    /// <summary>Returns the index of the last entry in the Raft log, or 0 if the log is empty.</summary>
    public static long LastIndex(string directory)
    {
        using var files = new LogFiles(Path.Combine(directory, "wal"));
        var snapshots = Path.Combine(directory, "snapshots");
        var covered = Directory.Exists(snapshots)
            ? Directory.GetFiles(snapshots).Max(f => SnapshotFile.FromPath(f)?.Index) : null;
        var checkpointed = files.ReadCheckpoint()?.Last ?? 0;
        return Math.Max(checkpointed + files.ReadTail(checkpointed).Count, covered ?? 0);
    }

    /// <param name="directory">The directory of the server's store.</param>
    /// <param name="snapshot">The newest snapshot, which is complete.</param>
    /// <param name="memberFile">The file with the members, which must exist.</param>
    /// <param name="log">The logger for warnings.</param>
    /// <returns>The witness file. It records from now on which entries and votes this server has
    /// acknowledged.</returns>
    /// <exception cref="DamagedDataException">A file is damaged. The message names it.</exception>
    public static LogWitness Run(string directory, SnapshotFile? snapshot, string memberFile, ILogger log)
    {
        var path = Path.Combine(directory, "witness");
        var witness = LogWitness.Read(path);
        if (witness is null && File.Exists(path))
            log.LogWarning("{File} was damaged, and this server has made it again. The cluster's data is not damaged",
                path);
        using var files = new LogFiles(Path.Combine(directory, "wal"));
        var (last, lastTerm) = CheckLog(files, snapshot, witness);
        var vote = CheckVote(Path.Combine(directory, "wal"), witness, Math.Max(lastTerm, snapshot?.Term ?? 0));
        var members = CheckMembers(memberFile, witness);
        return LogWitness.Begin(path, (witness ?? WitnessRecord.Empty) with { LastIndex = last, IsReplacing = false, Vote = vote, Members = members });
    }

    /// <summary>Checks the log, and returns the index and the term of its last entry.</summary>
    private static (long Index, long Term) CheckLog(LogFiles files, SnapshotFile? snapshot, WitnessRecord? witness)
    {
        var covered = snapshot?.Index ?? 0;
        var checkpoint = files.ReadCheckpoint();
        // The checkpoint file names the last entry of the log. Only a new server may lack it. If the log already has
        // entries, the file was lost.
        if (checkpoint is null && witness is null && covered == 0 && files.Holds(1) && files.Holds(2))
            throw new DamagedDataException(files.CheckpointFile, "it is missing or empty, but the log has entries");
        var (committed, checkpointed) = checkpoint ?? (0, 0);
        var kept = witness is { IsReplacing: true } ? Math.Max(witness.LastIndex, covered) : long.MaxValue;
        if (checkpointed > kept)
            files.WriteCheckpoint(committed, checkpointed = kept);
        EntryPlace? newest = null;
        for (var index = covered + 1; index <= checkpointed; index++)
            newest = CheckEntry(files, index, isAfterSnapshot: snapshot is not null);
        var tail = files.ReadTail(checkpointed).FindAll(place => place.Index <= kept);
        newest = tail.LastOrDefault() ?? newest;
        var last = Math.Max(checkpointed + tail.Count, covered);
        if (last < witness?.LastIndex)
            throw Incomplete(files, checkpoint is null ? null : last, newest, witness.LastIndex);
        files.Rewrite(tail.FindAll(place => place.Index > (witness?.LastIndex ?? 0)));
        return (last, newest?.Term ?? 0);
    }

    private static DamagedDataException Incomplete(LogFiles files, long? last, EntryPlace? newest, long acknowledged)
    {
        var fault = last is null ? "is missing or empty" : $"ends the log at entry {last}";
        var page = newest is null ? "" : $"; the next entry is not in {files.Data.PathAt(newest.End)} either";
        return new DamagedDataException(
            files.CheckpointFile, $"it {fault}, but this server has acknowledged entry {acknowledged}{page}");
    }

    private static EntryPlace CheckEntry(LogFiles files, long index, bool isAfterSnapshot)
    {
        try
        {
            var place = files.ReadPlace(index);
            files.ReadPayload(place);
            return place;
        }
        catch (DamagedDataException e) when (index == 1 && !isAfterSnapshot)
        {
            throw new DamagedDataException(e.File,
                $"the log does not begin with entry 1, and no snapshot covers the missing entries", e);
        }
    }

    private static byte[] CheckVote(string directory, WitnessRecord? witness, long lastTerm)
    {
        var (vote, file) = (VoteFile.Read(directory), VoteFile.PathIn(directory));
        var known = witness?.Vote ?? [];
        if (vote.Length != VoteFile.Size)
            return lastTerm == 0 && known.Length == 0 && vote.Length < VoteFile.Size ? []
                : throw new DamagedDataException(file, $"expected {VoteFile.Size} bytes, found {vote.Length}");
        var term = VoteFile.TermIn(vote);
        var least = Math.Max(lastTerm, known.Length > 0 ? VoteFile.TermIn(known) : 0);
        if (term < least || (witness is not null && term > least + TermsMax))
            throw new DamagedDataException(file, $"it says term {term}, but this server was in term {least}");
        if (known.Length > 0 && term == VoteFile.TermIn(known) && VoteFile.HasVoted(known)
            && !vote.AsSpan().SequenceEqual(known))
            throw new DamagedDataException(
                file, $"in term {term}, this server voted for another server than the one in this file");
        return vote;
    }

    /// <summary>
    /// Checks the list of members against the copy in the witness file. A newer list is accepted, because the server
    /// may have been killed before it updated the witness. Any other difference is treated as damage.
    /// </summary>
    private static byte[] CheckMembers(string file, WitnessRecord? witness)
    {
        var members = File.ReadAllBytes(file);
        var known = witness?.Members ?? [];
        if (known.Length == 0 || members.AsSpan().SequenceEqual(known))
            return members;
        return members.Length > MembersVersionSize && VersionOf(members) > VersionOf(known) && !members.AsSpan(MembersVersionSize).SequenceEqual(known.AsSpan(MembersVersionSize))
            ? members
            : throw new DamagedDataException(file,
                "it does not contain the last list of servers that this server knew");
    }

    private static long VersionOf(byte[] members) => BinaryPrimitives.ReadInt64LittleEndian(members);
}
