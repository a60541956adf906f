using Orchestrator.Control.Dispatching;
using Orchestrator.Model;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Reporting;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Networks;

public sealed class PublicTrafficTests
{
    private const string Public = "203.0.113.1", Private = "10.0.0.2";

    private readonly FakeCluster _cluster = new FakeCluster();

    public PublicTrafficTests() =>
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Newest } });

    private bool IsReported => StateChecks.Of(_cluster.State, _cluster.NowMs).Any(each => each.Subject == "encryption");

    [Theory]
    [InlineData("10.0.0.1 172.16.0.2 100.64.0.3", false), InlineData(Public, false)]
    [InlineData($"{Public} {Private}", true), InlineData($"10.0.0.1 {Private} {Public}", true)]
    public void The_first_path_to_a_public_address_turns_WireGuard_on(string addresses, bool isOn)
    {
        foreach (var address in addresses.Split(' '))
            Join(Machine(address));

        Assert.Equal(isOn, _cluster.State.AllInTunnel());
    }

    [Theory, InlineData(true), InlineData(false)]
    public void A_worker_does_not_join_in_the_clear_unless_an_owner_has_chosen_that(bool lacksFirst)
    {
        var (first, second) = (Machine(Public), Machine(Private));
        (lacksFirst ? first : second).Description.WireguardKey = "";
        Join(first);
        Assert.Contains("has no WireGuard", RegisterCheck.Refusal(_cluster.State, second));

        _cluster.Do(new Operation { UpdateCluster = new UpdateCluster { Wireguard = false } });
        Join(second);

        Assert.Equal((false, false), (_cluster.State.AllInTunnel(), IsReported));
    }

    [Fact]
    public void The_workers_of_an_earlier_release_are_reported_and_switch_only_when_another_joins()
    {
        foreach (var machine in new[] { Machine(Public), Machine(Private) })
            _cluster.Do(Registration.Operations(machine, _cluster.State)[0]);

        Join(Machine(Private));
        Assert.Equal((false, true), (_cluster.State.AllInTunnel(), IsReported));

        Join(Machine("10.0.0.3"));
        Assert.Equal((true, false), (_cluster.State.AllInTunnel(), IsReported));
    }

    private static Register Machine(string address) => new Register
    {
        NodeId = address, Hostname = address,
        Description = new NodeDescription { Address = address, KnowsWireguard = true, WireguardKey = address },
    };

    private void Join(Register machine)
    {
        Assert.Null(RegisterCheck.Refusal(_cluster.State, machine));
        foreach (var operation in Registration.Operations(machine, _cluster.State))
            _cluster.Do(operation);
    }
}
