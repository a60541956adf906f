using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Upgrading;
using Orchestrator.Simulation.Invariants;

namespace Orchestrator.Simulation.Running;

/// <summary>Simulates a rolling upgrade. One server runs the last release, and its state must stay equal to that of
/// the others.</summary>
/// <param name="earlier">The server that runs the last release.</param>
/// <param name="record">Receives each change, and the first bytes of the digest after it. Null: nothing is
/// recorded.</param>
internal sealed class MixedRules(EarlierRelease earlier, BinaryWriter? record = null) : Rules
{
    public const int DigestBytes = 8;

    private ClusterState _recorded = ClusterState.Empty;

    public override int FirstLevel => ReleaseWindow.OldestLevel;

    public override (ClusterState State, ChangeResult Result) Apply(
        ClusterState state, Change change, ulong revision, ulong term, string server)
    {
        var (after, result) = base.Apply(state, change, revision, term, server);
        // Invariants also apply changes to states that are thrown away. The earlier release must not follow these.
        // A restored cluster has the newest level, and no server of the earlier release.
        if ((server.Length > 0 && !server.StartsWith('s')) || after.FormatLevel > FirstLevel)
            return (after, result);
        var digest = earlier.Follow(state, change, revision, term, after);
        if (record is not null && ReferenceEquals(state, _recorded))
        {
            record.Write(true);
            record.Write(term);
            record.Write(change.CalculateSize());
            record.Write(change.ToByteArray());
            record.Write(digest.AsSpan(0, DigestBytes));
            _recorded = after;
        }
        return digest.SequenceEqual(after.Digest()) ? (after, result)
            : throw new InvariantViolationException(
                $"the last release has another state after change {revision}: {change}");
    }
}
