using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Invariants;

namespace Orchestrator.Simulation.Running;

/// <summary>Simulates a rolling upgrade. One server runs the first release, and its state must stay equal to that of
/// the others.</summary>
/// <param name="earlier">The server that runs the first release.</param>
/// <param name="record">Receives each change, and the first bytes of the digest after it. Null: nothing is
/// recorded.</param>
internal sealed class MixedRules(EarlierRelease earlier, BinaryWriter? record = null) : Rules
{
    public const int DigestBytes = 8;

    public override int FirstLevel => 0;

    public override (ClusterState State, ChangeResult Result) Apply(
        ClusterState state, Change change, ulong revision, ulong term, string server)
    {
        var (after, result) = base.Apply(state, change, revision, term, server);
        // The leader refuses such requests without logging them, because releases word refusals differently.
        if (result.Refusal is not null && change.RequestId.Length > 0)
        {
            change = new() { NowMs = change.NowMs };
            after = base.Apply(state, change, revision, term, server).State;
        }
        // Invariants also apply changes to states that are thrown away. The earlier release must not follow these.
        if (server.Length > 0 && !server.StartsWith('s'))
            return (after, result);
        var digest = earlier.Follow(state, change, revision, term, after);
        if (record is not null)
        {
            record.Write(true);
            record.Write(term);
            record.Write(change.CalculateSize());
            record.Write(change.ToByteArray());
            record.Write(digest.AsSpan(0, DigestBytes));
        }
        return digest.SequenceEqual(after.Digest()) ? (after, result)
            : throw new InvariantViolationException(
                $"the first release has another state after change {revision}: {change}");
    }
}
