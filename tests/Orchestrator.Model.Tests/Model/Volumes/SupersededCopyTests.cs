using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

public sealed class SupersededCopyTests
{
    private readonly FakeCluster _cluster = new FakeCluster();
    private readonly List<string> _setAside = [];
    private readonly string _first;

    public SupersededCopyTests()
    {
        _cluster.AddNode("a");
        _cluster.AddNode("b");
        _cluster.Apply(Specs.Service("cache", image: "redis").With(each => each.Container.UnnamedVolumes.Add("/data")));
        _first = Cache.NodeId;
        _cluster.Applied += state => _setAside.AddRange(
            state.Replicas.Values.Where(r => r.IsLive() && SupersededCopies.Of(state, r).Any()).Select(r => r.NodeId));
    }

    private Replica Cache => Assert.Single(_cluster.Live("cache"));

    [Fact]
    public void A_slot_that_returns_does_not_get_its_older_files()
    {
        Lose(_first);
        Assert.Empty(_setAside);
        _cluster.Boot(_first);

        Lose(Cache.NodeId);

        Assert.Equal((_first, _first), (Cache.NodeId, Assert.Single(_setAside.Distinct())));
    }

    [Fact]
    public void The_new_files_on_that_node_are_kept()
    {
        Lose(_first);
        _cluster.Boot(_first);
        Lose(Cache.NodeId);
        _setAside.Clear();

        _cluster.End(Cache, 1);
        _cluster.Settle(2000);

        Assert.Equal((_first, 0), (Cache.NodeId, _setAside.Count));
    }

    [Fact]
    public void A_renewal_sets_the_files_aside_for_one_replica()
    {
        _cluster.Do(
            new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Newest } },
            new Operation { RenewVolumes = new RenewVolumes { ServiceId = "shop/cache" } });
        Assert.Empty(_setAside);

        _cluster.End(Cache, 1);
        _cluster.Settle(2000);
        Assert.Equal(_first, Assert.Single(_setAside.Distinct()));
        _setAside.Clear();
        _cluster.End(Cache, 1);
        _cluster.Settle(5000);

        Assert.Equal((_first, 0), (Cache.NodeId, _setAside.Count));
    }

    private void Lose(string node)
    {
        _cluster.PowerOff(node);
        _cluster.Skip(30_000);
        _cluster.Settle(2000);
    }
}
