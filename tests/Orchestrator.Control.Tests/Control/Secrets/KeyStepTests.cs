using Google.Protobuf;
using Orchestrator.Control.Secrets;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Control.Secrets;

public sealed class KeyStepTests
{
    [Theory]
    // The cluster has no data key, because an earlier version created it. The leader makes one, unless another server
    // has already encrypted secrets with its own key.
    [InlineData("", null, true, false, false, "Make")]
    [InlineData("", null, true, true, false, "Fetch")]
    [InlineData("", null, false, false, false, "Fetch")]
    [InlineData("", "k1", true, true, false, "Announce")]
    [InlineData("", "k1", false, false, false, "None")]
    [InlineData("k1", "k1", true, true, false, "None")]
    [InlineData("k1", null, true, true, false, "Fetch")]
    [InlineData("k1", "k2", false, false, false, "Fetch")]
    // The cluster is locked, so only a user can unlock it.
    [InlineData("k1", null, true, true, true, "None")]
    [InlineData("k1", "k1", true, true, true, "None")]
    public void Each_state_of_the_data_key_has_its_next_step(
        string cluster, string? held, bool isLeader, bool hasSecrets, bool isLocked, string step)
    {
        var snapshot = new StateSnapshot { Cluster = new Cluster { Id = "c", DataKeyId = cluster, LockedKey = isLocked ? ByteString.CopyFromUtf8("x") : ByteString.Empty } };
        if (hasSecrets)
            snapshot.Secrets.Add(new Secret { Version = "v1" });

        Assert.Equal(step, KeySteps.Next(ClusterState.FromSnapshot(snapshot), held, isLeader).ToString());
    }
}
