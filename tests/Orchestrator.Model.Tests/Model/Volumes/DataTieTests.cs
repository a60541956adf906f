using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Reporting;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Planning;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

public sealed class DataTieTests
{
    private const string Postgres = "/var/lib/postgresql/data";

    [Theory]
    [InlineData("app", "", "/data", 1, DataTie.Ties), InlineData("app", "", "/data", 2, DataTie.Ephemeral)]
    [InlineData("app", "", "/tmp/x", 1, DataTie.Ephemeral), InlineData("app", "", "/tmpl", 1, DataTie.Ties)]
    [InlineData("app", "", "/var/cache/nginx", 1, DataTie.Ephemeral)]
    [InlineData("app", "", "/app/node_modules", 1, DataTie.Ephemeral), InlineData("pg", "", Postgres, 2, DataTie.Ties)]
    [InlineData("redis:8", "", "/data", 1, DataTie.Follows), InlineData("redis-ui", "", "/data", 1, DataTie.Ties)]
    [InlineData("docker.io/valkey/valkey:8", "--appendonly no", "/data", 1, DataTie.Follows)]
    [InlineData("redis", "--appendonly yes", "/data", 1, DataTie.Ties)]
    [InlineData("redis", "--save 60 1", "/data", 1, DataTie.Ties)]
    [InlineData("redis", "/etc/redis.conf", "/data", 1, DataTie.Ties)]
    public void The_spec_decides_the_tie(string image, string command, string target, int replicas, DataTie tie)
    {
        var spec = Unnamed(image, target, replicas).With(each => each.Container.Command.Add(command.Split(' ')));

        Assert.Equal(tie, DataTies.Of("shop", spec, 1, NameOf(target)));
    }

    [Theory]
    [InlineData("app", "/data", null, false), InlineData("app", "/data", PathKind.PathChangedFile, false)]
    [InlineData("app", "/data", PathKind.PathUnchangedFile, true)]
    [InlineData("postgres", Postgres, PathKind.PathUnchangedFile, false)]
    [InlineData("redis", "/data", PathKind.PathChangedFile, true)]
    [InlineData("app", "/tmp", PathKind.PathChangedFile, true)]
    public void Placement_and_forecast_agree_on_a_lost_node(string image, string target, PathKind? kind, bool heals)
    {
        var cluster = Forecasts.StartOnA(Unnamed(image, target));
        if (kind is { } reported)
            Report(cluster, target, reported);

        Assert.Equal(heals ? "Moves 1/1 b" : "Waits 0/1", cluster.Without("a").Brief("db"));
        cluster.PowerOff("a");
        cluster.Settle(60_000);
        Assert.Equal(heals ? 1 : 0, cluster.Running("shop/db"));
        cluster.Boot("a");
        cluster.Settle(60_000);
        Assert.Equal(heals ? "b" : "a", Assert.Single(cluster.Live("db")).NodeId);
    }

    [Fact]
    public void A_late_report_does_not_untie_written_files()
    {
        var cluster = Forecasts.StartOnA(Unnamed("app", "/data"));

        Report(cluster, "/data", PathKind.PathChangedFile);
        Report(cluster, "/data", PathKind.PathUnchangedFile);

        Assert.True(cluster.State.Volumes[NameOf("/data")].On("a")!.IsOnlyHere());
    }

    [Theory, InlineData(true, ""), InlineData(false, "b")]
    public void A_write_at_the_stop_ties_the_slot(bool writes, string next)
    {
        var cluster = Forecasts.StartOnA(Unnamed("app", "/data"));
        Report(cluster, "/data", PathKind.PathUnchangedFile);
        var old = cluster.Live("db").Single();
        cluster.Drain("a");
        for (var step = 0; step < 20 && cluster.State.Replicas[old.Id].Desired == DesiredState.DesiredRunning; step++)
            cluster.Step();
        Assert.DoesNotContain(cluster.Live("db"), replica => replica.NodeId == "b");

        var ended = new Observed { State = ReplicaState.Shutdown, ChangedFiles = { writes ? [NameOf("/data")] : [] } };
        cluster.Do(new Operation { SetObserved = new() { ReplicaId = old.Id, NodeId = "a", Observed = ended } });
        cluster.Settle();

        Assert.Equal(next, cluster.Live("db").Single().NodeId);
    }

    [Theory, InlineData("/data", true), InlineData("/app/cache", false)]
    public void A_node_stays_for_the_written_files_of_a_removed_stack(string path, bool stays)
    {
        var cluster = Forecasts.StartOnA(Unnamed("app", path));
        cluster.Do(new Operation { RemoveStack = new RemoveStack { Name = "shop" } });
        cluster.Settle();
        cluster.PowerOff("a");

        Assert.Equal(stays, NodeRemoval.Obstacle(cluster.State, cluster.State.Nodes["a"]) is not null);
    }

    [Theory, InlineData("app", true), InlineData("redis", false)]
    public void A_removed_node_is_remembered_with_files_that_tie(string image, bool isKept)
    {
        var cluster = Forecasts.StartOnA(Unnamed(image, "/data"));
        cluster.PowerOff("a");
        var node = cluster.State.Nodes["a"];
        Assert.Equal(isKept, NodeRemoval.Obstacle(cluster.State, node) is not null);

        cluster.Do(NodeRemoval.Operations(cluster.State, node, force: true));
        cluster.Settle(60_000);

        Assert.Equal(isKept ? "" : "b", cluster.Live("db").Single().NodeId);
    }

    [Theory, InlineData("/data", BackupGap.None), InlineData("/var/cache", BackupGap.Ephemeral)]
    public void Backups_leave_out_only_ephemeral_files(string target, BackupGap gap)
    {
        var cluster = Forecasts.StartOnA(Unnamed("app", target));
        Report(cluster, target, PathKind.PathChangedFile);

        Assert.Equal(gap, Assert.Single(new SavedData(cluster.State).Copies).Exemption);
    }

    [Theory, InlineData(false, ""), InlineData(true, "b")]
    public void A_block_device_ties_its_replica_unless_it_is_shared(bool isShared, string next)
    {
        var cluster = Forecasts.StartOnA(OnDevice().With(db => db.Container.Mounts[0].Shared = isShared));

        cluster.PowerOff("a");
        cluster.Skip(60_000);
        cluster.Settle(60_000);

        Assert.Equal(next, cluster.Live("db").Single().NodeId);
    }

    [Fact]
    public void A_block_device_gets_its_record_with_the_eighth_level()
    {
        var cluster = new FakeCluster();
        cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Seventh } });
        cluster.AddNode("a");
        cluster.Apply(OnDevice());
        Assert.Empty(cluster.State.Volumes);

        cluster.Do(new Operation { RaiseFormatLevel = new RaiseFormatLevel { Level = FormatLevel.Eighth } });

        Assert.Equal(PathKind.PathDevice, cluster.State.Volumes["shop_data"].Of("shop/db", 1)!.Kind);
    }

    [Theory, InlineData("/var/lib/postgresql", true), InlineData("/archive", false)]
    public void An_anonymous_volume_within_a_named_one_prevents_its_standby_and_its_backup(string outer, bool hides)
    {
        var db = Unnamed("postgres:17", Postgres).Mount("data").With(each => each.Container.Mounts[0].Target = outer);
        var state = Forecasts.StartOnA(db).State;
        db.Container.Mounts[0].Standby = new StandbyPolicy();
        var plan = new BackupPlan { Place = "/mnt", Schedule = "0 2 * * *" };
        var schedule = new VolumeSchedule { Volume = "shop_data", Record = new BackupRecord { Plan = plan } };

        var errors = StandbyRules.Errors(Specs.Stack("shop", db), state);

        Assert.Equal(hides, errors.Any(error => error.Contains($"files in {Postgres}", StringComparison.Ordinal)));
        Assert.Equal(hides, new SavedData(state, schedule).FindHiddenPart(schedule) is not null);
    }

    private static ServiceSpec OnDevice() =>
        Specs.Service("db").Mount("data").With(db => db.Container.Mounts[0].DriverOptions["device"] = "/dev/sdb1");

    private static ServiceSpec Unnamed(string image, string target, int replicas = 1) =>
        Specs.Service("db", replicas, image).With(spec => spec.Container.UnnamedVolumes.Add(target));

    private static string NameOf(string target) => VolumeNames.OfSlot("shop", "db", 1, target);

    private static void Report(FakeCluster cluster, string target, PathKind kind)
    {
        var report = new MachineReport { Paths = { [NameOf(target)] = kind } };
        if (MachineNews.Of(cluster.State, "a", report).ToList() is [_, ..] news)
            cluster.Do(news);
    }
}
