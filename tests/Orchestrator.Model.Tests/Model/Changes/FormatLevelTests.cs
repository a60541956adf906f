using System.Text.RegularExpressions;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Changes;

public sealed class FormatLevelTests
{
    private ClusterState _state = ClusterState.Empty;

    [Fact]
    public void A_cluster_that_names_no_level_is_of_the_first_release()
    {
        Found(0);
        Assert.Equal(FormatLevel.First, _state.FormatLevel);
    }

    [Fact]
    public void The_level_rises_and_never_falls()
    {
        Found(0);
        Raise(FormatLevel.Second);
        Assert.Equal(FormatLevel.Second, _state.FormatLevel);
        Raise(FormatLevel.First);
        Found(0);
        Assert.Equal(FormatLevel.Second, _state.FormatLevel);
    }

    [Theory]
    [InlineData(FormatLevel.First, 0)]
    [InlineData(FormatLevel.Second, 1)]
    public void Failed_starts_are_kept_from_the_second_level_on(int level, int expected)
    {
        Found(level);
        Do(new Operation { PutNode = new() { Id = "a", Hostname = "a" } });
        Do(new Operation { PutStack = new() { Spec = new() { Name = "shop", Services = { Service("web") } } } });
        Place("shop/web");
        Do(new Operation
        {
            SetObserved = new()
            {
                ReplicaId = "r1",
                NodeId = "a",
                Observed = new() { State = ReplicaState.Rejected, Message = "no image" },
            },
        });
        Assert.Equal(expected, _state.Nodes["a"].StartFailures.Count);
    }

    [Fact]
    public void With_the_second_level_records_tell_that_data_belongs_to_a_slot()
    {
        var service = Service("db");
        service.Container.Mounts.Add(new MountSpec { Type = MountType.Volume, Source = "data", Target = "/data" });
        var volume = new VolumeSpec { Name = "data" };
        var spec = new StackSpec { Name = "shop", Services = { service }, Volumes = { volume } };
        Found(FormatLevel.First);
        Do(new Operation { PutNode = new() { Id = "a", Hostname = "a" } });
        Do(new Operation { PutStack = new() { Spec = spec } });
        Place("shop/db");
        Assert.False(UserOfData().OfSlot);
        Raise(FormatLevel.Second);
        Assert.True(UserOfData().OfSlot);
    }

    [Fact]
    public void Only_the_code_that_applies_entries_asks_for_an_old_level()
    {
        var model = Path.Combine(SourceTree.Root, "src/Orchestrator.Model");
        var old = new Regex(@"FormatLevel\.(Second|Third|Fourth|Fifth|Sixth|Seventh)\b");
        var ofEntry = new Regex(@"[dD]raft\.Level|\blevel\b|FormatLevel\.Of\(cluster\)|Fourth =>|OldestLevel =");

        Assert.Empty(
            from file in Directory.EnumerateFiles(model, "*.cs", SearchOption.AllDirectories)
            from line in File.ReadLines(file)
            where old.IsMatch(line) && !ofEntry.IsMatch(line)
            select $"{Path.GetFileName(file)}: {line.Trim()}");
    }

    [Fact]
    public void Releases_may_word_their_refusals_differently()
    {
        Found(FormatLevel.Newest);
        Do("r1", new Operation { RemoveStack = new() { Name = "shop" } });
        var snapshot = _state.ToSnapshot().Clone();
        snapshot.Answered[0].Result.Refusal.Message = "shop is no stack";
        Assert.Equal(_state.Digest(), ClusterState.FromSnapshot(snapshot).Digest());
    }

    [Fact]
    public void New_settings_of_the_cluster_are_ignored_as_by_the_first_release()
    {
        var update = new UpdateCluster { Rebalance = true, RegistryCopies = 3, NeededLoginsOnly = true };
        Found(FormatLevel.First);
        Do(new Operation { UpdateCluster = update });
        var cluster = _state.Cluster!;
        Assert.Equal((true, 0, false), (cluster.Rebalance, cluster.RegistryCopies, cluster.NeededLoginsOnly));
    }

    [Fact]
    public void A_service_gets_an_address_among_those_of_nodes_from_the_second_level_on()
    {
        var service = Service("web");
        service.Networks.Add(new NetworkAttachment { Network = "lan", Address = "172.28.0.250" });
        var network = new NetworkSpec { Name = "lan", Subnet = "172.28.0.0/24" };
        var spec = new StackSpec { Name = "shop", Services = { service }, Networks = { network } };
        Found(FormatLevel.First);
        Assert.Equal(
            "service shop/web: address 172.28.0.250 is not one for services in network shop_lan; "
            + "these are 172.28.0.2 to 172.28.0.62: the rest is for containers",
            Do("", new Operation { PutStack = new() { Spec = spec } }).Refusal?.Message);
        Raise(FormatLevel.Second);
        Do(new Operation { PutStack = new() { Spec = spec } });
    }

    [Fact]
    public void Who_asks_for_a_change_does_not_change_the_state()
    {
        var operation = new Operation { PutNode = new() { Id = "a", Hostname = "a" } };
        var (asked, _) = _state.Apply(new Change { Operations = { operation } }, 1, 1);
        var actor = new Actor { Kind = ActorKind.ActorPerson, Name = "admin" };
        var (named, _) = _state.Apply(new Change { Operations = { operation }, Actor = actor }, 1, 1);
        Assert.Equal(asked.Digest(), named.Digest());
    }

    private VolumeUser UserOfData() => _state.Volumes["shop_data"].Copies.Single().Users.Single();

    private static ServiceSpec Service(string name) =>
        new() { Name = name, Replicas = 1, Container = new() { Image = "a" } };

    private void Place(string service)
    {
        var revision = _state.Services[service].SpecRevision;
        var replica = new Replica { Id = "r1", ServiceId = service, Slot = 1, NodeId = "a", SpecRevision = revision };
        Do(new Operation { CreateReplica = replica });
    }

    private void Found(int level) => Do(new Operation { PutCluster = new() { Id = "test", FormatLevel = level } });

    private void Raise(int level) => Do(new Operation { RaiseFormatLevel = new() { Level = level } });

    private void Do(Operation operation) => Assert.Null(Do("", operation).Refusal);

    private ChangeResult Do(string requestId, Operation operation)
    {
        var change = new Change { RequestId = requestId, NowMs = 1000, Operations = { operation } };
        (_state, var result) = _state.Apply(change, _state.Revision + 1, 1);
        return result;
    }
}
