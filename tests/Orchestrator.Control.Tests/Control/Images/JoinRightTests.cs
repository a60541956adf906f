using System.Net;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Policies;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Control.Images;

public sealed class JoinRightTests
{
    [Theory]
    [InlineData("sha256:own", true)]
    [InlineData("sha256:foreign", false)]
    [InlineData("sha256:unknown", false)]
    public void A_deployer_joins_only_the_images_of_its_stack(string digest, bool mayJoin)
    {
        var report = new ImageReport { Put = { Built("sha256:own", "shop-web"), Built("sha256:foreign", "bank-web") } };
        var nodes = new Dictionary<string, SharingNode> { ["pi"] = SharingNode.Empty.After(report, 0) };
        var deployer = new Caller(null, "ci", IsForwarded: false, new IPEndPoint(IPAddress.Loopback, 0))
        {
            Stack = "shop", Rights = new Rights([new Grant { Stack = "shop", Role = UserRole.Deployer }]),
        };

        Assert.Equal(mayJoin, new Confinement(deployer, ClusterState.Empty, nodes).MayJoin(digest));
    }

    private static NodeImage Built(string digest, string name) => new NodeImage
    {
        Digest = digest, ManifestDigest = digest, IsMade = true,
        Names = { new NodeImageName { Name = $"docker.io/library/{name}:latest", MadeMs = 1 } },
    };
}
