using Orchestrator.Control.Store.Members;

namespace Orchestrator.Control.Store.RaftLog;

/// <summary>The surroundings of an <see cref="EntryLog"/>.</summary>
/// <param name="Witness">Names the last entry that the check of the files has found.</param>
/// <param name="Apply">Gets each committed entry with its payload, unless that is empty.</param>
internal sealed record LogParts(
    string Directory, SnapshotDirectory Snapshots, LogWitness Witness, Func<EntryLog, LoggedEntry, byte[], Task> Apply)
{
    public TimeProvider Time { get; init; } = TimeProvider.System;
}
