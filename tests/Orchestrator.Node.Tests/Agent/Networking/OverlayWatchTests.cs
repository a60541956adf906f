using System.Net;
using Orchestrator.Agent.Networking;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Networking;

public sealed class OverlayWatchTests
{
    private const string Machine = "192.0.2.2", Gateway = "10.160.17.1", Container = "10.160.17.2";

    private readonly OverlayWatch _watch;
    private string[] _answering = [];

    public OverlayWatchTests()
    {
        var peer = new Peer { Number = 17, Hostname = "other", Address = Machine };
        _watch = new OverlayWatch(
            () => [new OverlayPath(peer, IPAddress.Parse(Gateway), IPAddress.Parse(Container))],
            (address, _) => Task.FromResult(_answering.Contains(address.ToString())), TimeProvider.System);
    }

    [Fact]
    public async Task A_machine_that_answers_only_beside_VXLAN_is_reported_until_the_path_opens()
    {
        await LookAsync(rounds: 10, Machine);
        Assert.StartsWith("VXLAN carries nothing to other,", Assert.Single(_watch.Troubles));

        await LookAsync(rounds: 1, Machine, Gateway);
        Assert.Empty(_watch.Troubles);
    }

    [Theory]
    [InlineData("")]
    [InlineData(Gateway)]
    [InlineData($"{Machine} {Container}")]
    public async Task A_slow_machine_and_one_that_drops_some_pings_are_not_reported(string answering)
    {
        await LookAsync(rounds: 30, answering.Split(' '));

        Assert.Empty(_watch.Troubles);
    }

    [Fact]
    public async Task One_answer_on_a_lossy_link_begins_the_count_anew()
    {
        await LookAsync(rounds: 9, Machine);
        await LookAsync(rounds: 1, Container);
        await LookAsync(rounds: 9, Machine);

        Assert.Empty(_watch.Troubles);
    }

    private async Task LookAsync(int rounds, params string[] answering)
    {
        _answering = answering;
        for (var round = 0; round < rounds; round++)
            await _watch.LookAsync(TestContext.Current.CancellationToken);
    }
}
