using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Restoring;
using Orchestrator.Tests.Model.Backups;
using Orchestrator.Tests.Model.Risks;
using Xunit;
using static Orchestrator.Tests.Model.Backups.BackedUpCluster;

namespace Orchestrator.Tests.Model.Restoring;

public sealed class LostDataTests
{
    private readonly BackedUpCluster _cluster = new BackedUpCluster();

    private LostData Lost => new LostData(_cluster.State, "");

    [Fact]
    public void Only_the_stacks_without_lost_data_are_complete()
    {
        _cluster.Apply("shop", Service("db", Volume("data"), Volume("log")));
        _cluster.Apply("blog", Service("web"));
        _cluster.Lose("a");

        Assert.Equal(["shop_data", "shop_log"], Lost.Wanted.Select(data => data.Name).Order());
        Assert.Equal(["blog"], Lost.Complete);
        Assert.Empty(new LostData(_cluster.State, "blog").Wanted);
        Assert.Null(Lost.FindObstacle(_cluster.Data("shop_data")));
    }

    [Fact]
    public void Data_that_was_left_out_begins_empty()
    {
        _cluster.Apply("shop", Service("db", new MountSpec(RiskyCluster.Path("/srv/cache")) { NoBackup = true }));
        _cluster.Lose("a");
        _cluster.Cluster.AddNode("b");
        _cluster.Cluster.Settle();
        Assert.Equal(0, _cluster.Cluster.Running("shop/db"));

        _cluster.Cluster.Do(Lost.GiveUp());
        _cluster.Cluster.Settle();

        Assert.Equal(1, _cluster.Cluster.Running("shop/db"));
    }

    [Fact]
    public void No_backup_replaces_the_data_of_a_node_that_is_only_down()
    {
        _cluster.Apply("shop", Service("db", Volume("data")));
        _cluster.Cluster.Do(LostMachines.MarkDown(_cluster.State.Nodes["a"]));

        Assert.Contains("its node a is down", Lost.FindObstacle(_cluster.Data("shop_data")));
    }

    [Fact]
    public void Data_without_a_backup_keeps_its_stack_waiting()
    {
        _cluster.Plan(new BackupPlan());
        _cluster.Apply("shop", Service("db", Volume("data")));
        _cluster.Lose("a");

        Assert.Contains("it has no backup", Lost.FindObstacle(_cluster.Data("shop_data")));
        Assert.Empty(Lost.GiveUp());
        Assert.Empty(Lost.Complete);
    }

    [Fact]
    public void The_advice_for_lost_data_names_its_backups()
    {
        _cluster.Apply("shop", Service("db", Volume("data")));
        _cluster.Lose("a");
        var data = _cluster.Data("shop_data");

        Assert.Equal(
            "`orc cluster restore shop` (its backups are in /mnt)",
            RestoreAdvice.For(_cluster.State, data.Volume, data.Copy));
    }

    [Fact]
    public void Data_returns_to_the_machine_with_its_former_name()
    {
        _cluster.Apply("shop", Service("db", Volume("data")));
        _cluster.Lose("a");
        Assert.Contains("no node is ready", Choose("shop_data").Reason);
        _cluster.Cluster.AddNode("b");
        _cluster.Cluster.AddNode("c");
        var namesake = new PutNode { Id = "c", Hostname = "a", Description = _cluster.State.Nodes["c"].Description };
        _cluster.Cluster.Do(new Operation { PutNode = namesake });

        Assert.Equal("c", Choose("shop_data").Node?.Id);
    }

    [Fact]
    public void Data_goes_only_where_all_of_its_services_can_run()
    {
        var pinned = Service("db", Volume("data")).With(spec => spec.Constraints.Add("node.hostname!=b"));
        _cluster.Apply("shop", pinned, Service("web", Volume("uploads")));
        _cluster.Lose("a");
        _cluster.Cluster.AddNode("b");
        Assert.Contains("[node.hostname!=b]", Choose("shop_uploads").Reason);

        _cluster.Cluster.AddNode("c");

        Assert.Equal(("c", "c"), (Choose("shop_data").Node?.Id, Choose("shop_uploads").Node?.Id));
    }

    private (Node? Node, string Reason) Choose(string volume) =>
        new RestoreTargets(_cluster.State).Choose(_cluster.Data(volume));
}
