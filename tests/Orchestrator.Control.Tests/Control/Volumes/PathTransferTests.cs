using Grpc.Core;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Control.Volumes;

public sealed class PathTransferTests
{
    [Fact]
    public void A_single_file_is_not_restored_as_a_directory()
    {
        var copy = new VolumeCopy { NodeId = "a", Filled = true, Kind = PathKind.PathChangedFile };
        var snapshot = ClusterState.Empty.ToSnapshot();
        snapshot.Volumes.Add(new Volume { Name = "/srv/state.json", Copies = { copy } });

        var refusal = Assert.Throws<RpcException>(() => PathTransfers.Check(
            ClusterState.FromSnapshot(snapshot), "/srv/state.json", new Node { Id = "a" }, new Node { Id = "b" }));

        Assert.Contains("is a single file", refusal.Status.Detail);
    }
}
