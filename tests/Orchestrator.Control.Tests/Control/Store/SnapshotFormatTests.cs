using CsCheck;
using Orchestrator.Backups;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Control.Store;

public sealed class SnapshotFormatTests
{
    [Fact]
    public void Snapshots_are_read_as_they_were_written() =>
        Gen.Int[0, 300].Seeded().Sample(stacks =>
        {
            var state = StateWith(stacks);
            var (read, index, term) = SnapshotFormat.Read(new MemoryStream(Written(state)));
            return (index, term) == (7, 3) && read.Digest().SequenceEqual(state.Digest());
        }, iter: 20);

    [Fact]
    public void A_snapshot_that_ends_early_is_refused()
    {
        var whole = Written(StateWith(50));
        Gen.Int[0, whole.Length - 1].Seeded().Sample(length => Refused(whole[..length]));
    }

    [Fact]
    public void A_snapshot_with_a_damaged_byte_is_refused()
    {
        var whole = Written(StateWith(50));
        Gen.Select(Gen.Int[0, whole.Length - 1], Gen.Int[1, 255]).Seeded().Sample((at, flip) =>
        {
            var damaged = whole.ToArray();
            damaged[at] ^= (byte)flip;
            return Refused(damaged);
        });
    }

    [Fact]
    public void Entries_carry_their_changes_and_batch() =>
        Gen.Int[1, 20].Array[0, 30].Seeded().Sample(sizes =>
        {
            var entry = new ChangeEntry(Guid.NewGuid(), [.. sizes.Select(s => new Change { RequestId = new string('r', s) })]);
            var parsed = ChangeEntry.Parse(new(entry.ToBytes()));
            return parsed.BatchId == entry.BatchId && parsed.Changes.SequenceEqual(entry.Changes);
        });

    [Fact]
    public void An_entry_of_another_format_is_named()
    {
        var bytes = new ChangeEntry(Guid.NewGuid(), []).ToBytes();
        bytes[0] = 9;
        var error = Assert.Throws<InvalidDataException>(() => ChangeEntry.Parse(new(bytes)));
        Assert.Contains("format level 9", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Entries_and_snapshots_are_of_the_clusters_level()
    {
        var found = new Change { Operations = { new Operation { PutCluster = new() { Id = "a" } } } };
        var state = ClusterState.Empty.Apply(found, 1, 1).State;
        Assert.Equal(1, Written(state)[8]);
        Assert.Equal(1, ChangeEntry.LevelOf(state, [new Change()]));
        var raise = new Change { Operations = { new Operation { RaiseFormatLevel = new() { Level = 2 } } } };
        Assert.Equal(2, ChangeEntry.LevelOf(state, [new Change(), raise]));
        Assert.Equal(2, Written(state.Apply(raise, 2, 1).State)[8]);
    }

    private static bool Refused(byte[] file)
    {
        try
        {
            SnapshotFormat.Read(new MemoryStream(file));
            return false;
        }
        catch (InvalidDataException)
        {
            return true;
        }
    }

    private static byte[] Written(ClusterState state)
    {
        using var file = new MemoryStream();
        SnapshotFormat.Write(file, state, index: 7, term: 3);
        return file.ToArray();
    }

    private static ClusterState StateWith(int stacks) =>
        Enumerable.Range(0, stacks).Aggregate(ClusterState.Empty, (s, i) => s.Apply(StoreCluster.PutStack($"s{i}", $"r{i}"), (ulong)i + 1, 1).State);
}
