using System.Text.RegularExpressions;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Changes;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;
using Xunit;
using static Orchestrator.Tests.Model.Risks.RiskyCluster;

namespace Orchestrator.Tests.Model.Risks;

/// <summary>The command that a risk names keeps the data, and the apply then has no risk.</summary>
public sealed partial class RenameTests
{
    private static readonly Dictionary<string, Func<ServiceSpec>> s_specs = new()
    {
        ["volume"] = () => Db(Volume("data")),
        ["other volume"] = () => Db(Volume("files")),
        ["stable"] = () => Db(Volume("data")).With(spec => (spec.StableIdentity, spec.Replicas) = (true, 2)),
        ["other stable"] = () => Db(Volume("files")).With(spec => (spec.StableIdentity, spec.Replicas) = (true, 2)),
        ["all renamed"] = () => Db(Volume("files"), "sql"),
        ["unnamed"] = () => Unnamed(),
        ["renamed unnamed"] = () => Unnamed("sql"),
        ["path"] = () => Db(Path("/srv/db")),
    };

    private readonly RiskyCluster _shop = new RiskyCluster("a", "b");

    private List<Replica> Live => [.. _shop.Cluster.State.Replicas.Values.Where(r => r.IsLive()).OrderBy(r => r.Slot)];

    [Theory]
    [InlineData("volume", "other volume")]
    [InlineData("stable", "other stable")]
    [InlineData("volume", "all renamed")]
    [InlineData("unnamed", "volume")]
    [InlineData("unnamed", "renamed unnamed")]
    public void A_renamed_volume_keeps_its_files_and_its_backups(string before, string after)
    {
        _shop.Apply(s_specs[before]());
        _shop.Schedule(_shop.Cluster.State.Volumes.Keys.First());
        var (data, running) = (DataInUse(), Live.ConvertAll(replica => replica.Id));
        var remedy = _shop.Examine(_shop.Put("shop", s_specs[after]()))[0].Remedy;

        var names = RenameCommand().Match(remedy).Groups;
        _shop.Do([.. VolumeRenames.Plan(_shop.Cluster.State, names[1].Value, names[2].Value).Select(Wrap)]);
        Assert.Equal(running, Live.ConvertAll(replica => replica.Id));

        Assert.Empty(_shop.Apply(s_specs[after]()));
        Assert.Equal(data, DataInUse());
        AssertSteady("shop", after);
    }

    [Theory]
    [InlineData("volume")]
    [InlineData("stable")]
    [InlineData("unnamed")]
    [InlineData("path")]
    public void A_renamed_stack_keeps_its_data_and_takes_the_place_of_the_old_one(string spec)
    {
        _shop.Apply(s_specs[spec]());
        var data = DataInUse();

        _shop.Do(new Operation { RenameStack = new RenameStack { Name = "shop", To = "store" } });
        Assert.Empty(_shop.Do(_shop.Put("store", s_specs[spec]())));

        Assert.Equal(data, DataInUse());
        Assert.Equal(["store"], _shop.Cluster.State.Stacks.Keys);
        Assert.All(_shop.Cluster.State.Volumes.Values, volume => Assert.Equal("store", volume.Stack));
        AssertSteady("store", spec);
        var late = _shop.Put("shop", s_specs[spec]());
        Assert.True(_shop.Examine(late).Count > 0 || _shop.Cluster.Propose(late).Refusal is not null);
    }

    [Fact]
    public void A_server_that_starts_from_a_snapshot_ends_a_rename_like_the_others()
    {
        _shop.Apply(s_specs["volume"]());
        _shop.Do(new Operation { RenameStack = new RenameStack { Name = "shop", To = "store" } });
        var restored = ClusterState.FromSnapshot(_shop.Cluster.State.ToSnapshot());
        var apply = new Change { Operations = { _shop.Put("store", s_specs["volume"]()) } };

        var (state, _) = restored.Apply(apply, restored.Revision + 1, restored.Term);

        Assert.Equal(["store"], state.Stacks.Keys);
    }

    [Fact]
    public void A_new_volume_cannot_have_the_old_name_of_a_renamed_one()
    {
        _shop.Apply(s_specs["volume"]());
        _shop.Do(Wrap(new RenameVolume { Name = "shop_data", To = "shop_files" }));
        var cache = Db(Volume("data"), "cache", "redis");

        var refusal = _shop.Cluster.Propose(_shop.Put("shop", s_specs["other volume"](), cache)).Refusal;

        Assert.Contains("shop_data is taken", refusal?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void After_a_copy_nothing_writes_to_the_old_files_and_the_backups_follow()
    {
        _shop.Apply(s_specs["path"]());
        _shop.Schedule("/srv/db");
        var node = Live[0].NodeId;
        _shop.Do(new Operation { HoldVolume = new() { Name = "/srv/db", NodeId = node, Reason = "x", Stop = true } });

        _shop.Do(
            new Operation { PutVolume = new PutVolume { Name = "shop_data", NodeId = node, Arrival = "copy" } },
            Wrap(new RenameVolume { Name = "/srv/db", To = "shop_data", CopiedOn = node }));

        Assert.Contains("was renamed to shop_data", Live.Single().Message, StringComparison.Ordinal);
        Assert.Empty(_shop.Apply(s_specs["volume"]()));
        Assert.Equal(node, Live.Single().NodeId);
        var schedule = _shop.Cluster.State.Cluster!.VolumeSchedules.Single();
        Assert.Equal(("shop_data", "/srv/db"), (schedule.Volume, VolumeSchedules.AsStored(schedule).Volume));
    }

    [Fact]
    public void The_schedule_of_one_node_follows_a_move()
    {
        _shop.Apply(s_specs["path"]());
        var (from, to) = Live[0].NodeId == "a" ? ("a", "b") : ("b", "a");
        _shop.Schedule("/srv/db", from);
        _shop.Do(new Operation { HoldVolume = new() { Name = "/srv/db", NodeId = from, Reason = "x", Stop = true } });

        _shop.Do(new Operation { ReleaseVolume = new() { Name = "/srv/db", NodeId = from, MovedTo = to } });

        var schedule = _shop.Cluster.State.Cluster!.VolumeSchedules.Single();
        Assert.Equal((to, from), (schedule.Node, VolumeSchedules.AsStored(schedule).Node));
    }

    [Fact]
    public void The_paths_inside_a_copied_directory_follow_it()
    {
        _shop.Apply(Db(Path("/srv/db")), Db(Path("/srv/db/log"), "shipper"));
        _shop.Schedule("/srv/db/log");
        var node = Live[0].NodeId;
        _shop.Do(new Operation { HoldVolume = new() { Name = "/srv/db", NodeId = node, Reason = "x", Stop = true } });

        _shop.Do(
            new Operation { PutVolume = new PutVolume { Name = "/mnt/big", NodeId = node, Arrival = "copy" } },
            Wrap(new RenameVolume { Name = "/srv/db", To = "/mnt/big", CopiedOn = node }));

        Assert.Empty(_shop.Apply(Db(Path("/mnt/big")), Db(Path("/mnt/big/log"), "shipper")));
        Assert.Equal([node, node], Live.Select(replica => replica.NodeId));
        Assert.Equal("/mnt/big/log", _shop.Cluster.State.Cluster!.VolumeSchedules.Single().Volume);
    }

    [Fact]
    public void A_move_ends_the_pause_of_a_crashing_service()
    {
        _shop.Apply(Db(Volume("data"), image: "bad"));
        _shop.Cluster.Settle(10_000);
        var (from, to) = _shop.Cluster.State.Volumes["shop_data"].Copies[0].NodeId == "a" ? ("a", "b") : ("b", "a");

        _shop.Cluster.Do(
            new Operation { HoldVolume = new() { Name = "shop_data", NodeId = from, Reason = "x", Stop = true } },
            new Operation { ReleaseVolume = new() { Name = "shop_data", NodeId = from, MovedTo = to, Arrival = "1" } });
        _shop.Cluster.Reconcile();

        Assert.Equal(to, Live.Single().NodeId);
    }

    private static Operation Wrap(RenameVolume rename) => new Operation { RenameVolume = rename };

    // Programs such as RabbitMQ also need their host name to find their files.
    private List<string> DataInUse() => Live.ConvertAll(replica => $"{replica.NodeId} {replica.SlotHostname} "
        + string.Join(' ', VolumeNames.Pinning(replica.Stack, replica.Spec, replica.Slot)));

    private void AssertSteady(string stack, string spec)
    {
        var running = Live.ConvertAll(replica => replica.Id);
        Assert.Empty(_shop.Do(_shop.Put(stack, s_specs[spec]())));
        Assert.Equal(running, Live.ConvertAll(replica => replica.Id));
    }

    [GeneratedRegex("`orc volume rename (\\S+) ([^ `]+)")]
    private static partial Regex RenameCommand();
}
