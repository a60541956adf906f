using Grpc.Core;
using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Xunit;
using static Orchestrator.Tests.Control.Volumes.StandbyCluster;

namespace Orchestrator.Tests.Control.Volumes;

/// <summary>A single volume is read like a group of volumes.</summary>
public sealed class JointSnapshotTests
{
    [Theory]
    [InlineData(false, true, "read")]
    [InlineData(true, true, "copy, read the copy, decline")]
    [InlineData(true, false, "copy, read unused, decline")]
    public async Task A_snapshot_that_stops_the_service_uses_a_copy_only_if_the_node_has_room(
        bool stops, bool hasRoom, string expected)
    {
        await using var cluster = await StartAloneAsync();
        await cluster.JoinAsync("a");
        await cluster.DoAsync(Specs.Put(Specs.Stack("shop", Specs.Service("db").Mount("data")).WithItsVolumes()));
        await cluster.RunsOnAsync("a");
        cluster["a"].Refuses = call => !hasRoom && call.Verb == VolumeVerb.VolumeCopy;

        using var snapshot = cluster.Api.SnapshotVolume(
            new SnapshotVolumeRequest { Name = Data, Stop = stops }, cancellationToken: Stop);

        Assert.NotNull((await snapshot.ResponseStream.ReadAllAsync(Stop).LastAsync(Stop)).Sum);
        Assert.Equal(expected, string.Join(", ", cluster["a"].Calls.Select(Describe).OfType<string>()));
        await cluster.RunsOnAsync("a");
    }

    private static string? Describe(VolumeCall call) => call switch
    {
        { Verb: VolumeVerb.VolumeCopy } => "copy",
        { Verb: VolumeVerb.VolumeDecline } => "decline",
        { ReadsArrival: true } => "read the copy",
        { Verb: VolumeVerb.VolumeRead } => call.Unused ? "read unused" : "read",
        _ => null,
    };
}
