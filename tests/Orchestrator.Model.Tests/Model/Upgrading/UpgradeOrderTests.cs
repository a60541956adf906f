using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Upgrading;
using Xunit;

namespace Orchestrator.Tests.Model.Upgrading;

public sealed class UpgradeOrderTests
{
    // Generates clusters with up to three servers, of which the first may be the leader, and up to eight agents. Some
    // agents run on the machine of a server.
    private static readonly Gen<List<UpgradeMember>> s_clusters = Gen.Select(
        Gen.Int[1, 3], Gen.Bool, Gen.Int[0, 6].List[0, 8], (servers, hasLeader, agents) => Enumerable.Range(0, servers)
            .Select(s => Member($"s{s}", s, hasLeader && s == 0 ? UpgradeRole.Leader : UpgradeRole.Server))
            .Concat(agents.Select((place, i) => Member($"a{i}", place < servers ? place : 100 + i, UpgradeRole.Agent)))
            .ToList());

    [Fact]
    public void Each_machine_comes_once_with_all_of_its_daemons() => s_clusters.Seeded().Sample(members =>
    {
        var order = UpgradeOrder.Of(UpgradeMachine.Group(members));
        Assert.Equal(members.Select(m => m.Id).Order(), order.SelectMany(m => m.Members).Select(m => m.Id).Order());
        Assert.Equal(members.Select(m => m.Programs.Place).Distinct().Count(), order.Count);
    });

    [Fact]
    public void One_server_and_one_agent_come_first_and_the_leader_is_the_last_server() =>
        s_clusters.Seeded().Sample(members =>
        {
            var roles = UpgradeOrder.Of(UpgradeMachine.Group(members)).Select(m => m.Role).ToList();
            var servers = roles.Where(r => r != UpgradeRole.Agent).ToList();
            Assert.DoesNotContain(UpgradeRole.Leader, servers.SkipLast(1));
            Assert.NotEqual(UpgradeRole.Agent, roles[0]);
            Assert.Equal(roles.Contains(UpgradeRole.Agent), roles.Count > 1 && roles[1] == UpgradeRole.Agent);
            Assert.DoesNotContain(UpgradeRole.Agent, roles.Skip(2).Take(servers.Count - 1));
        });

    [Theory]
    [InlineData("10.0.0.1", "container/8/100", 1)]
    [InlineData("10.0.0.1", "container/8/200", 2)]
    [InlineData("10.0.0.2", "clone/8/100", 2)]
    public void Daemons_with_two_boot_ids_are_one_machine_only_at_one_address(string address, string place, int count)
    {
        var server = new UpgradeMember("s", "a", UpgradeRole.Leader, new MachinePrograms { Place = "host/8/100" });
        var agent = new UpgradeMember("n", "a", UpgradeRole.Agent, new MachinePrograms { Place = place });
        var machines = UpgradeMachine.Group([server with { Address = "10.0.0.1" }, agent with { Address = address }]);
        Assert.Equal(count, machines.Count);
    }

    private static UpgradeMember Member(string id, int place, UpgradeRole role) =>
        new(id, $"host{place}", role, new MachinePrograms { Place = $"{place}" });
}
