using System.IO.Compression;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Releases;

/// <summary>Logs of each earlier format level, with the digests of a released server. Applied here, they must give the
/// same states. `Orchestrator.Simulation sim --seed S --with MODEL --record FILE` writes such a log.</summary>
public sealed class StoredLogTests
{
    private const int DigestBytes = 8;

    private static readonly string Folder =
        Path.Combine(SourceTree.Root, "tests/Orchestrator.Model.Tests/Model/Releases");

    public static TheoryData<string> Logs =>
        [.. Directory.GetFiles(Folder, "*.log.gz").Select(p => Path.GetFileName(p))];

    [Theory]
    [MemberData(nameof(Logs))]
    public void The_log_gives_the_same_states(string name)
    {
        var file = File.OpenRead(Path.Combine(Folder, name));
        using var log = new BinaryReader(new GZipStream(file, CompressionMode.Decompress));
        var (state, revision) = (ClusterState.Empty, 0ul);
        while (log.BaseStream.ReadByte() == 1)
        {
            var term = log.ReadUInt64();
            var change = Change.Parser.ParseFrom(log.ReadBytes(log.ReadInt32()));
            (state, _) = state.Apply(change, revision++, term);
            var isSame = state.Digest().AsSpan(0, DigestBytes).SequenceEqual(log.ReadBytes(DigestBytes));
            Assert.True(isSame, $"the state differs after change {revision - 1}: {change}");
        }
        Assert.True(revision > 0);
    }
}
