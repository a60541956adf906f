using Orchestrator.Model;
using Orchestrator.Model.Reporting;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

public sealed class WriterLeaseTests
{
    [Theory]
    [InlineData("file server", true), InlineData("shared path", true), InlineData("start-first database", true)]
    [InlineData("found by its node", true), InlineData("earlier level", true)]
    [InlineData("reader", false), InlineData("overlap", false), InlineData("start-first", false)]
    [InlineData("two replicas", false)]
    public void The_successor_of_an_only_writer_waits_for_the_end_of_its_lease(string kind, bool waits)
    {
        var cluster = Start(kind);
        var old = cluster.Live("db")[0];

        cluster.Cut("a");
        cluster.Settle();
        Assert.Equal(waits, cluster.Live("db").TrueForAll(replica => replica.NodeId != "b"));
        cluster.Skip(StableIdentity.GoneAfterMs(old.Spec));
        cluster.Settle();

        Assert.All(cluster.Live("db"), replica => Assert.Equal("b", replica.NodeId));
    }

    [Fact]
    public void A_replica_that_can_run_nowhere_else_needs_no_lease() =>
        Assert.False(WriterLeases.IsNeededBy(Db("file server").Mount("local")));

    [Theory, InlineData("update"), InlineData("drain")]
    public void A_database_on_a_file_server_never_runs_twice(string cause)
    {
        var (cluster, most) = (Start("start-first database"), 0);
        cluster.Applied += _ => most = Math.Max(most, cluster.Running("shop/db"));

        if (cause == "drain")
            cluster.Drain("a");
        else
            cluster.Apply(Db("start-first database").With(db => db.Container.Image = "app2"));
        cluster.Settle(10_000);

        Assert.Equal((1, 1), (most, cluster.Running("shop/db")));
    }

    private static FakeCluster Start(string kind)
    {
        var cluster = new FakeCluster();
        var level = kind == "earlier level" ? FormatLevel.Seventh : FormatLevel.Newest;
        cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = level } });
        cluster.AddNode("a");
        cluster.Apply(Db(kind));
        cluster.AddNode("b");
        cluster.Do(new Operation { RaiseFormatLevel = new RaiseFormatLevel { Level = FormatLevel.Newest } });
        if (kind != "found by its node")
            return cluster;
        var (db, report) = (cluster.Live("db")[0], new MachineReport { Paths = { ["/mnt/db"] = PathKind.PathShared } });
        var observed = new Observed(db.Observed) { HasLease = true };
        cluster.Do(
        [
            .. MachineNews.Of(cluster.State, "a", report),
            new Operation { SetObserved = new SetObserved { ReplicaId = db.Id, NodeId = "a", Observed = observed } },
        ]);
        return cluster;
    }

    private static ServiceSpec Db(string kind)
    {
        var mount = kind is "shared path" or "found by its node"
            ? new MountSpec { Type = MountType.Bind, Source = "/mnt/db", Shared = kind == "shared path" }
            : new MountSpec { Source = "data", DriverOptions = { ["type"] = "nfs", ["device"] = ":/db" } };
        (mount.ReadOnly, mount.Target) = (kind == "reader", kind == "start-first database" ? "/var/lib/mysql" : "/a");
        return Specs.Service("db", kind == "two replicas" ? 2 : 1).With(db =>
        {
            db.Container.Mounts.Add(mount);
            db.VolumeOverlap = kind == "overlap";
            if (kind is "start-first" or "start-first database")
                db.Update = new RolloutPolicy { Order = RolloutOrder.StartFirst };
        });
    }
}
