using Google.Protobuf;
using Orchestrator.Execution;
using Orchestrator.Local;
using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>The last known state of a replica. It is saved in a file, so that a restarted agent can report
/// it.</summary>
internal sealed record ReplicaRecord(Assignment Assignment, Observed Observed)
{
    /// <summary>Returns null if a power loss has truncated the file.</summary>
    public static ReplicaRecord? Load(string path)
    {
        try
        {
            using var file = File.OpenRead(path);
            var replica = DowngradeGuard.Remove(Assignment.Parser.ParseDelimitedFrom(file), r => r.Spec?.Container);
            return new ReplicaRecord(replica, Observed.Parser.ParseDelimitedFrom(file));
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    // Do not call fsync, because only a power loss could destroy the file. A power loss also ends the replica, and an
    // ended replica is never started again.
    public void Save(string path)
    {
        using var file = new AtomicFile(path, AtomicFile.Usual);
        Assignment.WriteDelimitedTo(file.Content);
        Observed.WriteDelimitedTo(file.Content);
        file.CommitUnflushed();
    }
}
