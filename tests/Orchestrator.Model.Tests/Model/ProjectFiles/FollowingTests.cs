using Orchestrator.Model;
using Orchestrator.Model.ProjectFiles;
using Xunit;

namespace Orchestrator.Tests.Model.ProjectFiles;

/// <summary>An edit in a writable directory arrives, or the user learns why it does not.</summary>
public sealed class FollowingTests
{
    private const string Config = "/p/config";

    private readonly Answering _nodes = new();
    private readonly OfferedPath _offer = new()
    {
        Path = Config, Delivery = Delivery.WritableDirectory, Place = "compose.yaml:3", Sources = { Config },
        Listing = new FileListing(),
    };

    private readonly string _node;

    public FollowingTests()
    {
        Mount(Config, Delivery.WritableDirectory, "v1");
        _node = _nodes.NodeOf("web");
    }

    [Fact]
    public void An_edit_makes_a_new_version_and_the_plan_shows_its_files()
    {
        Say(new DirectoryFacts { Version = "v1", Edits = { "changed a.conf" }, EditCount = 1 });

        var decision = Decide("v2");

        Assert.Equal("v2", decision.Files?.Version);
        Assert.Equal(["changed a.conf"], decision.Edits);
        Assert.Equal([$"{Config} on {_node}"], decision.Awaited);
        Assert.Empty(decision.Warnings);
    }

    [Theory]
    [InlineData("v1")]
    [InlineData("v2")]
    public void Equal_files_keep_the_version(string offered)
    {
        Say(new DirectoryFacts { Version = "v1" });

        var decision = Decide(offered);

        Assert.Equal(("v1", 0, 0), (decision.Files?.Version, decision.Warnings.Count, decision.Awaited.Count));
    }

    [Fact]
    public void A_directory_with_a_changed_file_or_without_a_record_is_data()
    {
        Say(new DirectoryFacts { Version = "v1", Changed = "a.conf" });
        var changed = Decide("v2");
        Say(null);
        var (unknown, unedited) = (Decide("v2"), Decide("v1"));

        Assert.All([changed, unknown, unedited], decision => Assert.Equal("v1", decision.Files?.Version));
        Assert.Contains("because a.conf was changed there", Assert.Single(changed.Warnings), StringComparison.Ordinal);
        Assert.Contains($"is data on {_node}", Assert.Single(unknown.Warnings), StringComparison.Ordinal);
        Assert.Empty(unedited.Warnings);
    }

    [Fact]
    public void An_apply_without_edits_tells_that_a_restore_has_brought_other_files()
    {
        Say(new DirectoryFacts { Version = "v1", Changed = "a.conf", HasEdits = true });
        Assert.Empty(Decide("v1").Warnings);
        _nodes.Cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("other"))));
        _nodes.Cluster.Settle();

        _nodes.Cluster.Do(new Operation { PutVolume = new PutVolume { Name = Config, NodeId = _node, Arrival = "r" } });
        Mount(Config, Delivery.WritableDirectory, "v1");

        Assert.Contains($"is data on {_node}", Assert.Single(Decide("v1").Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void A_restored_file_of_no_known_version_is_named()
    {
        Say(new DirectoryFacts { Version = "v1", Foreign = "a.conf" });

        Assert.Contains("a.conf on", Assert.Single(Decide("v1").Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void An_edit_that_cannot_be_sent_is_refused()
    {
        _nodes.Say(_node, Config, NodePath.PathDelivered, null);
        Assert.Contains("has not described", Decide("v2").Error, StringComparison.Ordinal);
        Say(new DirectoryFacts { Version = "v1", Obstacle = "a container has made its own b", EditCount = 1 });
        Assert.Contains("has made its own b", Decide("v2").Error, StringComparison.Ordinal);
        _nodes.Silence(_node);
        Assert.Contains("does not answer", Decide("v2").Error, StringComparison.Ordinal);
        Assert.Null(Decide("v1").Error);
        Assert.Contains("may not have arrived", Assert.Single(Decide("v1").Missed).Value, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("a.conf", false)]
    public void Unreadable_files_are_an_error_unless_the_directory_is_data(string changed, bool isRefused)
    {
        Say(new DirectoryFacts { Version = "v1", Changed = changed });
        _offer.Problem = "it is huge";

        Assert.Equal(isRefused, Decide(null).Error is not null);
    }

    [Theory]
    [InlineData("a.conf", "was changed there")]
    [InlineData("", "have not arrived")]
    public void A_replica_that_runs_without_its_version_is_named(string changed, string reason)
    {
        Say(new DirectoryFacts { Version = "v0", Changed = changed, EditCount = 1 });

        Assert.Contains(reason, Decide("v1").Missed[$"{Config} on {_node}"], StringComparison.Ordinal);
    }

    [Fact]
    public void A_directory_follows_again_after_a_time_as_a_read_only_copy()
    {
        Mount(Config, Delivery.ReadOnlyDirectory, "v2");
        Say(new DirectoryFacts { Version = "v1", Edits = { "changed a.conf" }, EditCount = 1 });

        var decision = Decide("v2");

        Assert.Equal(("v2", Delivery.WritableDirectory), (decision.Files?.Version, decision.Files?.Delivery));
        Assert.Equal(["changed a.conf"], decision.Edits);
        Assert.Empty(decision.Warnings);
    }

    [Theory]
    [InlineData("/p/config/sub")]
    [InlineData("/p")]
    public void A_narrower_or_wider_mount_is_told_which_files_it_keeps(string path)
    {
        var reason = $"{path} keeps the files that {_node} has from a mount of {Config}; the files of this machine";
        (_offer.Path, _offer.Sources[0]) = (path, path);
        _nodes.Say(_node, path, NodePath.PathDelivered, new PathFacts());

        Assert.Contains(reason, Assert.Single(Decide("v2").Warnings), StringComparison.Ordinal);
        Mount(path, Delivery.WritableDirectory, "v2");
        Assert.Contains(reason, Assert.Single(Decide("v3").Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("sub/s", true)]
    [InlineData("a.conf", false)]
    public void A_change_may_come_from_an_apply_that_mounted_a_part(string changed, bool isInPart)
    {
        Mount($"{Config}/sub", Delivery.WritableDirectory, "v2");
        Say(new DirectoryFacts { Version = "v1", Changed = changed });

        var warning = Assert.Single(Decide("v3").Warnings);

        Assert.Equal(isInPart, warning.Contains($"an apply that mounted {Config}/sub", StringComparison.Ordinal));
    }

    [Fact]
    public void An_unchanged_apply_warns_of_other_files_that_were_restored_on_another_node()
    {
        var other = _node == "a" ? "b" : "a";
        _nodes.Cluster.Do(Specs.Scale("shop/web", 0));
        _nodes.Cluster.Settle();
        _nodes.Cluster.Do(
            new Operation { HoldVolume = new HoldVolume { Name = Config, NodeId = _node, Reason = "is restored" } },
            new Operation
            {
                ReleaseVolume = new ReleaseVolume { Name = Config, NodeId = _node, MovedTo = other, Arrival = "x" },
            });
        _nodes.Say(other, Config, NodePath.PathDelivered, new PathFacts());

        Assert.Contains("not those that were sent", Assert.Single(Decide("v1").Warnings));
    }

    private void Mount(string path, Delivery delivery, string version)
    {
        var web = Specs.Service("web").Bind(path, readOnly: delivery == Delivery.ReadOnlyDirectory);
        web.Container.Mounts[0].Files = new SentFiles { Path = path, Delivery = delivery, Version = version };
        var put = Specs.Put(Specs.Stack("shop", web));
        put.PutStack.Secrets.Add(new Secret
        {
            Kind = SecretKind.ProjectFiles, Stack = "shop", Name = path, Version = version, KeyId = "key",
            Sealed = Google.Protobuf.ByteString.CopyFromUtf8("sealed"),
        });
        _nodes.Cluster.Do(put);
        _nodes.Cluster.Settle();
    }

    private void Say(DirectoryFacts? facts) =>
        _nodes.Say(_node, Config, NodePath.PathDelivered, new PathFacts { Directory = facts });

    private SendingDecision Decide(string? version) =>
        new Sending(_nodes.Cluster.State, "shop", _offer, version, _nodes.Answers).Decide();
}
