using System.Net;
using Orchestrator.Engine.Networks;
using Xunit;

namespace Orchestrator.Tests.Engine.Networks;

/// <summary>Tests networks beside another program with VXLAN devices, such as Docker Swarm, whose network ids begin at
/// 4096.</summary>
[AfterGate]
public sealed class DataPortTests() : HostPair(s_web)
{
    [Fact]
    public async Task Nodes_with_different_data_ports_reach_each_other_and_a_change_keeps_containers_connected()
    {
        var one = await A.AttachAsync("one", s_web.Id);
        var two = await B.AttachAsync("two", s_web.Id);
        await A.EnsureAsync(new NetworkPlan(16, A.Address, [s_web], [B.AsPeer(17)]) { DataPort = 7789 });
        await B.EnsureAsync(new NetworkPlan(17, B.Address, [s_web], [A.AsPeer(16) with { DataPort = 7789 }]));
        Shell.Run(one.NetnsPath, "ping", "-c1", "-W2", two.Addresses[s_web.Id].ToString());
        Shell.Run(two.NetnsPath, "ping", "-c1", "-W2", one.Addresses[s_web.Id].ToString());
    }

    [Fact]
    public async Task The_network_of_the_machine_gets_an_id_that_Docker_Swarm_does_not_use()
    {
        AddSwarmNetwork(4096);
        var subnet = IPNetwork.Parse("172.30.0.0/16");
        var before = new ClusterNetwork("machine", 4096, subnet, Internal: false, IsLocal: true);
        await A.EnsureAsync(new NetworkPlan(16, A.Address, [MachineNetwork.Choose([before], [])!], []));
    }

    [Fact]
    public async Task An_id_that_another_program_has_is_refused_with_the_way_out()
    {
        var plan = new NetworkPlan(16, A.Address, [], []);
        await A.EnsureAsync(plan);
        AddSwarmNetwork((int)s_web.Vni);
        var refusal = await Assert.ThrowsAsync<IOException>(() => A.EnsureAsync(plan with { Networks = [s_web] }));
        Assert.Contains("--data-port", refusal.Message, StringComparison.Ordinal);
        await A.EnsureAsync(plan with { Networks = [s_web], DataPort = 7789 });
    }

    // Adds a VXLAN device with the same options as Docker Swarm.
    private void AddSwarmNetwork(int id) => A.Run(
        "ip", "link", "add", $"swarm{id}", "type", "vxlan", "id", $"{id}", "dstport", "4789",
        "proxy", "l2miss", "l3miss");
}
