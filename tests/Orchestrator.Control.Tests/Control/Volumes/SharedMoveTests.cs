using Grpc.Core;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Tests.Model;
using Xunit;

namespace Orchestrator.Tests.Control.Volumes;

public sealed class SharedMoveTests
{
    // The target would replace the files by their own copy while the replicas start again.
    [Fact]
    public void A_path_on_a_file_server_is_not_moved()
    {
        var cluster = new FakeCluster();
        cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Newest } });
        cluster.AddNode("a");
        cluster.Apply(Specs.Service("db").Bind("/mnt/nas"));
        cluster.AddNode("b");
        var found = new SetPathKind { Name = "/mnt/nas", NodeId = "a", Kind = PathKind.PathShared };
        cluster.Do(new Operation { SetPathKind = found });
        var state = cluster.State;

        var refusal = Assert.Throws<RpcException>(
            () => VolumeMove.Plan(state, "/mnt/nas", state.Nodes["a"], state.Nodes["b"]));

        Assert.EndsWith("so there is nothing to move", refusal.Status.Detail);
    }
}
