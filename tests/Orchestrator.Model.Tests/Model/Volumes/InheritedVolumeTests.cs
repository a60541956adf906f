using Orchestrator.Model;
using Orchestrator.Model.Reporting;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>A machine that joins as a new node gets its volumes back, and no command deletes them meanwhile.</summary>
public sealed class InheritedVolumeTests
{
    private readonly FakeCluster _cluster = new();

    public InheritedVolumeTests()
    {
        _cluster.AddNode("old");
        _cluster.Apply(Specs.Service("db").Mount("data").Bind("/srv/files"));
    }

    [Theory]
    [InlineData(true, "old", false, true)]
    [InlineData(true, "renamed", true, true)]
    [InlineData(false, "old", true, true)]
    [InlineData(false, "old", false, true)]
    [InlineData(true, "other", false, false)]
    [InlineData(false, "renamed", true, false)]
    public void The_machine_is_recognized(bool isRemoved, string hostname, bool knowsOldId, bool inherits)
    {
        Lose(isRemoved);
        Join(hostname);

        Report(knowsOldId);

        Assert.Equal(inherits ? "new" : "", _cluster.Live("db").Single().NodeId);
    }

    [Fact]
    public void A_clone_does_not_inherit_from_a_machine_that_worked_on_after_it_joined()
    {
        Join("old");
        Report(knowsOldId: true);
        _cluster.Skip(3_600_000);

        Lose(isRemoved: true);
        Report(knowsOldId: true);

        Assert.Equal(0, _cluster.Running("shop/db"));
    }

    [Fact]
    public void Files_from_before_the_last_move_are_not_inherited()
    {
        Lose(isRemoved: true);
        Join("old");

        Report(knowsOldId: false, arrival: "an earlier move");

        Assert.Equal(0, _cluster.Running("shop/db"));
    }

    [Fact]
    public void A_copy_without_users_is_needed_while_a_service_waits_for_a_lost_one()
    {
        Join("other");
        _cluster.Do(new Operation { PutVolume = new() { Name = "shop_data", NodeId = "new" } });
        Assert.Empty(Needs("shop_data"));

        Lose(isRemoved: true);

        Assert.Equal(["shop/db"], Needs("shop_data"));
    }

    [Fact]
    public void A_restored_volume_is_needed_by_a_service_that_has_not_started_yet()
    {
        Join("other");
        _cluster.Do(new Operation { PutVolume = new() { Name = "shop_rows", NodeId = "new" } });

        _cluster.Apply(Specs.Service("report", replicas: 0).Mount("rows"));

        Assert.Equal(["shop/report"], Needs("shop_rows"));
    }

    private IEnumerable<string> Needs(string name) => VolumeNeeds.Of(
        _cluster.State, _cluster.State.Volumes[name],
            _cluster.State.Volumes[name].Copies.Single(c => c.NodeId == "new"));

    private void Lose(bool isRemoved)
    {
        _cluster.PowerOff("old");
        _cluster.Settle();
        if (isRemoved)
            _cluster.Do(NodeRemoval.Operations(_cluster.State, _cluster.State.Nodes["old"], force: true));
    }

    private void Join(string hostname)
    {
        _cluster.AddNode("new");
        _cluster.Do(new Operation
        {
            PutNode = new() { Id = "new", Hostname = hostname, Description = Specs.Node(4, 512) },
        });
    }

    private void Report(bool knowsOldId, string arrival = "")
    {
        var report = new MachineReport { FormerIds = { knowsOldId ? ["old"] : Array.Empty<string>() } };
        foreach (var name in new[] { "shop_data", "/srv/files" })
            report.Volumes.Add(new StoredVolume { Name = name, Arrival = arrival, CreatedMs = 1 });
        _cluster.Do([.. MachineNews.Of(_cluster.State, "new", report)]);
        _cluster.Settle();
    }
}
