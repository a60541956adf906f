using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Reporting;
using Orchestrator.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.Volumes;

/// <summary>A writable bind mount ties its replica to the node, and services with common files run together.</summary>
public sealed class DataPathTests
{
    private readonly FakeCluster _cluster = Cluster();

    [Theory]
    [InlineData("/srv/shop/data", false, true)]
    [InlineData("/etc/letsencrypt/", false, true)]
    [InlineData("/tmp/trial/data", false, true)]
    [InlineData("/srv/{{.Task.Slot}}", false, true)]
    [InlineData("/srv/shop/data", true, false)]
    [InlineData("/srv/{{.Node.Hostname}}", false, false)]
    [InlineData("/etc/localtime", false, false)]
    [InlineData("/var/run/docker.sock", false, false)]
    [InlineData("/dev/bus/usb", false, false)]
    [InlineData("/", false, false)]
    public void Only_a_path_with_data_makes_its_replica_wait_for_the_node(string path, bool readOnly, bool waits)
    {
        _cluster.Apply(Specs.Service("db").Bind(path, readOnly));

        Assert.Equal(waits, !IsReplacedElsewhere("db"));
    }

    [Fact]
    public void The_key_for_shared_paths_frees_a_running_service_without_a_restart()
    {
        _cluster.Apply(Specs.Service("db").Bind("/srv/data"));
        var before = _cluster.Live("db").Single().Id;

        _cluster.Apply(Specs.Service("db").Bind("/srv/data").With(s => s.Container.Mounts[0].Shared = true));

        Assert.Equal(before, _cluster.Live("db").Single().Id);
        Assert.True(IsReplacedElsewhere("db"));
    }

    [Theory]
    [InlineData(true, PathKind.PathShared)]
    [InlineData(true, PathKind.PathUnchangedFile)]
    [InlineData(false, PathKind.PathChangedFile, PathKind.PathUnchangedFile)]
    [InlineData(false, PathKind.PathShared, PathKind.PathLocal)]
    public void The_node_tells_whether_a_path_has_data_of_its_own(bool moves, params PathKind[] reports)
    {
        _cluster.Apply(Specs.Service("db").Bind("/mnt/data"));
        foreach (var kind in reports)
            _cluster.Do([.. MachineNews.Of(_cluster.State, NodeOf("db"), new() { Paths = { ["/mnt/data"] = kind } })]);

        Assert.Equal(moves, IsReplacedElsewhere("db"));
        Assert.Equal(moves, VolumeNames.SharedBy(_cluster.State, _cluster.Live("db").Single()).Any());
    }

    [Fact]
    public void A_stack_that_ran_before_the_upgrade_is_tied_afterwards()
    {
        _cluster.Do(new Operation { PutCluster = new() { Id = "old", FormatLevel = FormatLevel.Second } });
        _cluster.Apply(Specs.Service("db").Bind("/srv/data"));
        Assert.Empty(_cluster.State.Volumes);

        _cluster.Do(new Operation { RaiseFormatLevel = new() { Level = FormatLevel.Third } });

        Assert.False(IsReplacedElsewhere("db"));
    }

    [Theory]
    [InlineData("/srv/files", false)]
    [InlineData("/srv/files", true)]
    [InlineData("/srv/files/pictures", false)]
    [InlineData("/srv", true)]
    public void Services_with_common_files_run_together_in_any_order(string path, bool readOnly)
    {
        foreach (var other in new[] { "early", "late" })
        {
            var cluster = Cluster();
            cluster.Apply(Specs.Service("files").Bind("/srv/files"), Specs.Service(other).Bind(path, readOnly));

            Assert.Equal(cluster.Live("files").Single().NodeId, cluster.Live(other).Single().NodeId);
        }
    }

    [Fact]
    public void Services_that_constraints_keep_apart_have_a_directory_each()
    {
        _cluster.Apply(
            On("a", Specs.Service("primary").Bind("/data")), On("b", Specs.Service("standby").Bind("/data")));

        Assert.Equal(("a", "b"), (NodeOf("primary"), NodeOf("standby")));
    }

    [Fact]
    public void New_volumes_are_made_where_all_services_that_join_them_can_run() =>
        Gen.Select(Gen.Int[0, 4].Array[1, 3].Array[2, 6], Gen.Int[0, 5]).Seeded().Sample((mounts, constrained) =>
        {
            var cluster = Cluster();
            var services = mounts.Select((volumes, i) => volumes.Distinct().Aggregate(
                i == constrained ? On("c", Specs.Service($"s{i}")) : Specs.Service($"s{i}"),
                (service, v) => v % 2 == 0 ? service.Mount($"v{v}") : service.Bind($"/srv/v{v}"))).ToList();

            cluster.Apply(services);

            Assert.All(services, service => Assert.Equal(1, cluster.Running($"shop/{service.Name}")));
            Assert.All(cluster.State.Volumes.Values, volume => Assert.Single(volume.Copies));
        }, iter: 200);

    [Fact]
    public void A_move_takes_the_services_of_inner_directories_along()
    {
        _cluster.Apply(
            Specs.Service("app").Bind("/srv/app"), Specs.Service("db").Bind("/srv/app/db"),
            Specs.Service("web").Bind("/srv/app/www", readOnly: true));
        var (from, to) = (NodeOf("app"), NodeOf("app") == "c" ? "b" : "c");

        _cluster.Do(new Operation
        {
            HoldVolume = new() { Name = "/srv/app", NodeId = from, Reason = "moves", Stop = true },
        });
        _cluster.Settle();
        Assert.Equal(0, _cluster.Containers());
        _cluster.Do(new Operation
        {
            ReleaseVolume = new() { Name = "/srv/app", NodeId = from, MovedTo = to, Arrival = "1" },
        });
        _cluster.Settle();

        Assert.Equal([to, to, to], [NodeOf("app"), NodeOf("db"), NodeOf("web")]);
        Assert.Equal("1", VolumeNames.FoundBy(_cluster.State, _cluster.Live("web").Single()).Single().Value);
    }

    private static FakeCluster Cluster()
    {
        var cluster = new FakeCluster();
        foreach (var node in new[] { "a", "b", "c" })
            cluster.AddNode(node);
        return cluster;
    }

    private static ServiceSpec On(string node, ServiceSpec service) =>
        service.With(s => s.Constraints.Add($"node.hostname=={node}"));

    private string NodeOf(string service) => _cluster.Live(service).Single().NodeId;

    private bool IsReplacedElsewhere(string service)
    {
        _cluster.PowerOff(NodeOf(service));
        _cluster.Settle();
        return _cluster.Running($"shop/{service}") == 1;
    }
}
