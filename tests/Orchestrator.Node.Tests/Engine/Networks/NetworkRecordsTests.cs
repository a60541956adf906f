using Orchestrator.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Engine.Networks;

public sealed class NetworkRecordsTests
{
    /// <summary>Release 90d4c25 writes the number of a node as "Block".</summary>
    [Fact]
    public void Records_of_the_first_release_are_read()
    {
        var path = Path.GetTempFileName();
        try
        {
            File.WriteAllText(path, """
                {"BootId":"x","Plan":{"Block":17,"UnderlayAddress":"192.0.2.1","Networks":[{"Id":"shop_default",
                "Vni":4097,"Subnet":"10.160.0.0/16","Internal":false,"IsLocal":false}],
                "Peers":[{"Address":"192.0.2.2","Block":18,"Mtu":1500,"DataPort":4789}],"DataPort":4789},
                "Containers":{},"LastHosts":{"shop_default":5}}
                """);
            var plan = NetworkRecords.Load(path, "x").Plan;
            Assert.Equal((17, 18), (plan!.Number, plan.Peers.Single().Number));
        }
        finally
        {
            File.Delete(path);
        }
    }
}
