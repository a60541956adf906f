using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Networking;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent.Networking;

public sealed class PeerWatchTests
{
    private const string Gateway = "10.160.17.1", Container = "10.160.17.2";

    private readonly PeerWatch _watch;
    private PeerPath _path = new PeerPath(
        new Peer { Number = 17, NodeId = "other" }, IPAddress.Parse(Gateway), IPAddress.Parse(Container));
    private IReadOnlySet<string> _avoided = new HashSet<string>();
    private string _answering = "";

    public PeerWatchTests() => _watch = new PeerWatch(
        () => [_path], (address, _) => Task.FromResult(address.ToString() == _answering),
        nodes => Task.FromResult(_avoided = nodes), NullLogger.Instance);

    [Fact]
    public async Task A_silent_node_is_first_avoided_and_then_reported_until_the_path_opens()
    {
        await LookAsync(rounds: 3);
        Assert.Equal(("other", 0), (Assert.Single(_avoided), _watch.Unreached.Count));

        await LookAsync(rounds: 3);
        Assert.Equal(["other"], _watch.Unreached);

        await LookAsync(rounds: 1, Gateway);
        Assert.Equal((0, 0), (_avoided.Count, _watch.Unreached.Count));
    }

    [Fact]
    public void No_path_leads_into_a_network_that_this_node_lacks()
    {
        var backend = new Backend { NodeId = "other", Address = Container };
        var endpoint = new ServiceEndpoint();
        endpoint.Networks.Add(new EndpointNetwork { NetworkId = "n", Backends = { backend } });

        Assert.Empty(PeerPath.To([_path.Peer], [endpoint], networks: [], inTunnel: true));
    }

    [Theory]
    [InlineData(Gateway)]
    [InlineData(Container)]
    public async Task One_address_that_answers_is_enough(string answering)
    {
        await LookAsync(rounds: 30, answering);

        Assert.Empty(_avoided);
    }

    [Fact]
    public async Task One_answer_on_a_lossy_link_begins_the_count_anew()
    {
        await LookAsync(rounds: 5);
        await LookAsync(rounds: 1, Container);
        await LookAsync(rounds: 5);

        Assert.Empty(_watch.Unreached);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(6, true)]
    public async Task A_node_without_backends_is_asked_only_if_it_was_silent_before(int misses, bool isReported)
    {
        await LookAsync(misses);
        _path = _path with { Container = null };

        await LookAsync(rounds: 10);

        Assert.Equal(isReported, _watch.Unreached.Count > 0);
    }

    private async Task LookAsync(int rounds, string answering = "")
    {
        _answering = answering;
        for (var round = 0; round < rounds; round++)
            await _watch.LookAsync(TestContext.Current.CancellationToken);
    }
}
