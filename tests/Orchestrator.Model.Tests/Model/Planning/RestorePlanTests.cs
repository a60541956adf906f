using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Planning;
using Orchestrator.Tests.Model.Backups;
using Xunit;
using static Orchestrator.Tests.Model.Backups.BackedUpCluster;

namespace Orchestrator.Tests.Model.Planning;

public sealed class RestorePlanTests
{
    private readonly BackedUpCluster _cluster = new BackedUpCluster();

    public RestorePlanTests() => _cluster.Cluster.AddNode("b");

    [Theory, InlineData("/"), InlineData("/srv"), InlineData("/srv/shop"), InlineData("/srv/shop/logs")]
    public void Data_that_another_stack_writes_is_named_and_left(string read)
    {
        _cluster.Apply("shop", On("a", Specs.Service("db").Bind("/srv/shop")));
        _cluster.Apply("watch", On("a", Service("reader", Volume("own")).Bind(read, readOnly: true)));

        Assert.Equal(
            ["restore watch_own on a from its backup", "keep /srv/shop as it is, because it belongs to stack shop"],
            Steps(Plan("watch")).Take(2));
        Assert.Empty(Assert.Single(Plan("watch").ListSwitches()).AlsoHeld);
        Assert.Equal("/srv/shop", Assert.Single(Plan("shop").Volumes).Data.Name);
    }

    [Fact]
    public void A_reader_of_the_machine_does_not_inherit_the_data_of_a_removed_stack()
    {
        _cluster.Apply("shop", On("a", Specs.Service("db").Bind("/srv/shop")));
        _cluster.Apply("watch", On("a", Specs.Service("reader").Bind("/", readOnly: true)));
        _cluster.Risky.Do(new Operation { RemoveStack = new RemoveStack { Name = "shop" } });

        Assert.Empty(Plan("watch").Volumes);
    }

    [Fact]
    public void Lost_data_returns_also_for_a_reader()
    {
        _cluster.Apply("shop", Specs.Service("db").Bind("/srv/shop"));
        _cluster.Apply("watch", Specs.Service("reader").Bind("/srv/shop", readOnly: true));
        _cluster.Lose(_cluster.Data("/srv/shop").Hostname);

        Assert.Equal("/srv/shop", Assert.Single(Plan("watch").Volumes).Data.Name);
    }

    [Fact]
    public void All_volumes_are_one_switch_during_which_all_writers_rest()
    {
        var cache = new MountSpec { Source = "cache", NoBackup = true };
        _cluster.Apply(
            "shop", On("a", Service("app", Volume("files"))), On("b", Service("db", Volume("rows"))),
            On("b", Service("index", cache)), Service("web"));

        var only = Assert.Single(Plan("shop").ListSwitches());

        Assert.Equal(("shop_files with shop_rows", "shop_cache"), (only.Names, Assert.Single(only.AlsoHeld).Name));
        Assert.Contains("keep shop_cache as it is, because x-orc-backup leaves it out", Steps(Plan("shop")));
        Assert.Equal(
            ["shop/app", "shop/db", "shop/index"],
            Describe(Plan("shop")).Steps.Where(step => step.Action == "stop").Select(step => step.Name));
    }

    [Fact]
    public void One_volume_that_cannot_be_replaced_keeps_all_as_they_are()
    {
        ApplyShop();
        _cluster.Cluster.Do(new Operation { SetNodeStatus = new() { NodeId = "b", Status = NodeStatus.NodeDown } });

        Assert.Empty(Plan("shop").ListSwitches());
        Assert.Contains("its node b is down", Describe(Plan("shop")).Problems[0]);
        Assert.StartsWith("no volume of stack shop is replaced", Describe(Plan("shop")).Problems[1]);
    }

    [Fact]
    public void A_gap_between_the_backups_is_shown()
    {
        ApplyShop();
        var plan = Plan("shop");
        PlannedVolume Found(int index, long atMs) =>
            plan.Volumes[index] with { Backup = new FoundBackup("", "", atMs) };

        var torn = Describe(plan with { Volumes = [Found(0, 60_000), Found(1, 96_000)] });

        Assert.Equal(
            "the backups of stack shop show different moments: shop_rows was saved 36 s after shop_files",
            Assert.Single(torn.Warnings));
        Assert.Empty(Describe(plan with { Volumes = [Found(0, 60_000), Found(1, 60_000)] }).Warnings);
    }

    [Theory, InlineData("a"), InlineData("b")]
    public void A_volume_that_is_made_anew_is_a_question_until_it_is_restored(string node)
    {
        SaveAndRemove();
        var put = _cluster.Risky.Put("shop", On(node, Service("db", Volume("rows"))));

        var finding = Assert.Single(_cluster.Risky.DoAsScript(put));

        Assert.Equal("volumes", finding.Kind.Name);
        Assert.Contains("`orc volume backup restore shop_rows shop_rows.backup --stop`", finding.Describe());
        Assert.Empty(_cluster.Risky.Find(put));
        Assert.Contains("backups of shop_rows@a", Assert.Single(Describe(Plan("shop", replaces: false)).Warnings));
    }

    [Fact]
    public void Only_a_time_lets_the_backups_of_a_removed_volume_count()
    {
        SaveAndRemove();
        var lastMs = new BackupHistories(_cluster.State).LastMsOf("shop");
        _cluster.Apply("shop", On("b", Service("db", Volume("rows"))));
        IEnumerable<string> Histories(long atMs) =>
            Assert.Single(Plan("shop", atMs: atMs).Volumes).Histories.Select(VolumeSchedules.NameOf);

        Assert.Equal(["shop_rows@b"], Histories(0));
        Assert.Equal(["shop_rows@b", "shop_rows@a"], Histories(lastMs));
    }

    private void SaveAndRemove()
    {
        _cluster.Apply("shop", On("a", Service("db", Volume("rows"))));
        _cluster.Report("", "shop_rows");
        _cluster.RemoveWithVolume("shop", "shop_rows");
    }

    private void ApplyShop() =>
        _cluster.Apply("shop", On("a", Service("app", Volume("files"))), On("b", Service("db", Volume("rows"))));

    private RestorePlan Plan(string stack, bool replaces = true, long atMs = 0) => RestorePlan.Of(
        _cluster.State, new RestoreClusterRequest { Stack = stack, Replaces = replaces, AtMs = atMs },
        _cluster.Cluster.NowMs);

    private static DryRunResult Describe(RestorePlan plan) => new RestorePlanText(plan).Describe();

    private static IEnumerable<string> Steps(RestorePlan plan) =>
        Describe(plan).Steps.Select(step => $"{step.Action} {step.Name} {step.Detail}");
}
