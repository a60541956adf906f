using Google.Protobuf;
using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Images;
using Orchestrator.Model.State;
using Xunit;
using static Orchestrator.Tests.Model.Images.Pushes;

namespace Orchestrator.Tests.Model.Images;

public sealed class RegistryTests
{
    private readonly FakeCluster _cluster = new();

    public RegistryTests()
    {
        _cluster.AddNode("a");
        _cluster.AddNode("b");
    }

    private RegistryRecords Registry => _cluster.State.Registry;

    private Repository Repository => Registry.Repositories["shop/web"];

    [Fact]
    public void A_tag_moves_to_the_manifest_that_was_pushed_last()
    {
        _cluster.Do(Push(Image(1), "a", "1", "latest"));
        var first = Repository.Revision;
        _cluster.Do(Push(Image(2), "a", "latest"));
        Assert.Equal([("1", Digest(1)), ("latest", Digest(2))], Repository.Tags.Values.Select(t => (t.Name, t.Digest)));
        Assert.True(Repository.Revision > first);
        _cluster.Do(new Operation { RemoveTag = new() { Repository = "shop/web", Name = "1" } });
        Assert.Equal([false, true], Repository.Manifests.Values.Select(m => m.UnneededMs == 0));
        _cluster.Do(Push(Image(1), "a", "1"));
        Assert.Equal(0, Repository.Manifests[Digest(1)].UnneededMs);
    }

    [Fact]
    public void An_index_needs_its_manifests()
    {
        Refused("does not have", Push(Index(9, 1, 2), "a", "latest"));
        _cluster.Do(Push(Image(1), "a"), Push(Image(2), "a"));
        Assert.All(Repository.Manifests.Values, m => Assert.NotEqual(0, m.UnneededMs));
        _cluster.Do(Push(Index(9, 1, 2), "a", "latest"));
        Assert.All(Repository.Manifests.Values, m => Assert.Equal(0, m.UnneededMs));
        Refused($"index {Digest(9)} needs it", Remove(1));
        _cluster.Do(Remove(9));
        Assert.Empty(Repository.Tags);
        Assert.All(Repository.Manifests.Values, m => Assert.NotEqual(0, m.UnneededMs));
        _cluster.Do(Remove(1), Remove(2));
        Assert.Empty(Registry.Repositories);
        Assert.Equal((0, 0), (Registry.Manifests, Registry.Tags));
        Assert.Empty(Registry.On("a").Repositories.Keys);
    }

    [Fact]
    public void A_signature_is_needed_while_its_image_exists()
    {
        _cluster.Do(Push(Image(5, subject: Digest(1)), "a"));
        Assert.NotEqual(0, Repository.Manifests[Digest(5)].UnneededMs);
        _cluster.Do(Push(Image(1), "a", "latest"));
        Assert.Equal(0, Repository.Manifests[Digest(5)].UnneededMs);
        _cluster.Do(Remove(1));
        Assert.NotEqual(0, Repository.Manifests[Digest(5)].UnneededMs);
    }

    [Fact]
    public void What_nothing_needs_is_removed_after_a_week_unless_a_service_names_it()
    {
        _cluster.Do(Push(Image(1), "a"), Push(Image(2), "a"), Push(Image(3), "a", "latest"));
        var service = Specs.Service("web").With(s => s.Container.ImageDigest = Digest(2));
        _cluster.Do(Specs.Put(Specs.Stack("shop", service)));
        var week = _cluster.NowMs + UnneededManifests.KeptMs;
        Assert.Empty(UnneededManifests.Next(_cluster.State, week - 1));
        var due = Assert.Single(UnneededManifests.Next(_cluster.State, week));
        Assert.Equal(Digest(1), due.RemoveManifest.Digest);
        // Meanwhile the image was tagged, so the leader's decision is void.
        _cluster.Do(Push(Image(1), "a", "back"));
        _cluster.Do(due);
        Assert.Equal(3, Repository.Manifests.Count);
    }

    [Fact]
    public void Old_tags_go_by_the_rule_unless_a_service_or_a_new_push_needs_them()
    {
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "test", FormatLevel = FormatLevel.Newest } });
        var signature = Digest(1).Replace(':', '-') + ".sig";
        _cluster.Do(Push(Image(9), "a", signature));
        foreach (var release in Enumerable.Range(1, 5))
        {
            _cluster.Sleep(1000);
            _cluster.Do(Push(Image(release), "a", $"v{release}"));
        }
        var service = Specs.Service("web").With(web => web.Container.ImageDigest = Digest(1));
        _cluster.Do(Specs.Put(Specs.Stack("shop", service)));
        Assert.Empty(OldTags.Next(_cluster.State));

        _cluster.Do(new Operation { UpdateCluster = new UpdateCluster { RegistryTags = 2 } });
        var due = OldTags.Next(_cluster.State);
        _cluster.Do(Push(Image(6), "a", "v2"));
        _cluster.Do([.. due]);

        Assert.Equal([signature, "v1", "v2", "v4", "v5"], Repository.Tags.Keys);
    }

    [Fact]
    public void An_image_that_a_service_runs_is_kept_from_removal()
    {
        _cluster.Do(Push(Image(1), "a", "1"), Push(Image(2), "a", "2"), Push(Image(3, "other"), "a", "3"));
        var service = Specs.Service("web").With(s => s.Container.ImageDigest = Digest(2));
        _cluster.Do(Specs.Put(Specs.Stack("shop", service)));

        Assert.Contains("used by shop/web", NamedImages.WhyKept(_cluster.State, "shop/web", Digest(2))?.Message);
        Assert.NotNull(NamedImages.WhyKept(_cluster.State, "shop/web", ""));
        Assert.Null(NamedImages.WhyKept(_cluster.State, "shop/web", Digest(1)));
        Assert.Null(NamedImages.WhyKept(_cluster.State, "other", ""));
    }

    [Theory]
    [InlineData("Shop", "repository 'Shop'")]
    [InlineData("shop//web", "repository 'shop//web'")]
    [InlineData("shop/web\n", "repository 'shop/web")]
    [InlineData("", "repository ''")]
    public void Wrong_names_are_refused(string repository, string message) =>
        Refused(message, Push(Image(1, repository), "a"));

    [Fact]
    public void Wrong_content_is_refused()
    {
        Refused("tag '.x'", Push(Image(1), "a", ".x"));
        Refused("the digest is wrong", Push(With(m => m.Digest = "sha256:12"), "a"));
        Refused("it has 0 bytes", Push(With(m => m.Size = 0), "a"));
        Refused("a media type is missing", Push(With(m => m.MediaType = ""), "a"));
        Refused("of -1 bytes is no digest with a size", Push(With(m => m.References[0].Size = -1), "a"));
        var many = Enumerable.Repeat(Image(1).References[0], 1000).ToList();
        Refused("1001 references", Push(With(m => m.References.Add(many)), "a"));
        Refused("node x: there is no such node", Push(Image(1), "x"));
        Refused("the manifest is missing", new Operation { PutManifest = new() });
    }

    [Fact]
    public void Below_the_second_level_nothing_of_it_may_be_in_the_log()
    {
        _cluster.Do(new Operation { PutCluster = new() { Id = "old", FormatLevel = FormatLevel.First } });
        Operation[] operations =
        [
            Push(Image(1), "a"), Remove(1), Report("a", Digest(1)), new() { SetCopies = new() },
            new() { RemoveTag = new() }, new() { RemoveRepository = new() }, new() { RemoveRegistryUser = new() },
            new() { PutRegistryUser = new() },
        ];
        Assert.All(operations, operation => Refused("runs an earlier release", operation));
        Assert.Equal(ClusterState.FromSnapshot(_cluster.State.ToSnapshot()).Digest(), _cluster.State.Digest());
    }

    [Fact]
    public void A_snapshot_has_everything()
    {
        _cluster.Do(Push(Image(1), "a"), Push(Index(2, 1), "b", "latest"), Put("ci", 1));
        _cluster.Do(Push(Image(3, subject: Digest(1)), "a"), Push(Image(1, "other"), "b", "x"));
        var read = ClusterState.FromSnapshot(StateSnapshot.Parser.ParseFrom(_cluster.State.ToBytes()));
        Assert.Equal(_cluster.State.ToBytes(), read.ToBytes());
        Assert.Equal((4, 2), (read.Registry.Manifests, read.Registry.Tags));
        Assert.Equal(Registry.On("b").Bytes, read.Registry.On("b").Bytes);
        // The indexes are complete if the next changes lead to the same state.
        var change = new Change { NowMs = 5, Operations = { Remove(2), Remove(1) } };
        Assert.Equal(
            _cluster.State.Apply(change, 100, 1).State.ToBytes(), read.Apply(change, 100, 1).State.ToBytes());
    }

    [Fact]
    public void A_new_password_keeps_the_right_and_the_old_password_for_an_hour()
    {
        _cluster.Do(Put("ci", 1, p => (p.Right, p.LivesMs) = (RegistryRight.Push, 10 * RegistryUsers.OldPasswordMs)));
        Refused("already has a user ci", Put("ci", 2));
        Refused("has no user new", Put("new", 2, p => p.Rotate = true));
        _cluster.Sleep(1000);
        _cluster.Do(Put("ci", 2, p => p.Rotate = true));
        var user = Registry.Users["ci"];
        Assert.Equal((RegistryRight.Push, Hash(2), Hash(1)), (user.Right, user.PasswordHash, user.OldPasswordHash));
        Assert.Equal(_cluster.NowMs + 10 * RegistryUsers.OldPasswordMs, user.ExpiresMs);
        Assert.Equal(_cluster.NowMs + RegistryUsers.OldPasswordMs, user.OldExpiresMs);
        _cluster.Do(new Operation { RemoveRegistryUser = new() { Name = "ci" } });
        Refused("has no user ci", new Operation { RemoveRegistryUser = new() { Name = "ci" } });
    }

    [Fact]
    public void A_node_with_the_only_copy_is_not_removed_by_accident()
    {
        _cluster.Do(Push(Image(1), "a", "latest"));
        Refused("only this node has image shop/web@", new Operation { RemoveNode = new() { NodeId = "a" } });
        _cluster.Do(
            new Operation { SetCopies = new() { Repository = "shop/web", Digest = Digest(1), Ask = { "b" } } },
            Report("b", Digest(1)), new Operation { RemoveNode = new() { NodeId = "a" } });
        Assert.Equal(["b"], Repository.Manifests[Digest(1)].NodeIds);
        _cluster.Do(new Operation { RemoveNode = new() { NodeId = "b", Force = true } });
        Assert.Empty(Repository.Manifests[Digest(1)].NodeIds);
    }

    [Fact]
    public void When_the_clock_is_set_weeks_stay_weeks()
    {
        _cluster.Do(Push(Image(1), "a"), Put("ci", 1, p => p.LivesMs = 1000));
        var (unneeded, expires) = (Repository.Manifests[Digest(1)].UnneededMs, Registry.Users["ci"].ExpiresMs);
        _cluster.SetClock(5000);
        Assert.Equal(unneeded + 5000, Repository.Manifests[Digest(1)].UnneededMs);
        Assert.Equal(expires + 5000, Registry.Users["ci"].ExpiresMs);
    }

    private void Refused(string message, Operation operation) =>
        Assert.Contains(message, _cluster.Propose(operation).Refusal?.Message ?? "", StringComparison.Ordinal);

    private static RegistryManifest With(Action<RegistryManifest> change)
    {
        var manifest = Image(1);
        change(manifest);
        return manifest;
    }

    private static Operation Remove(int number) =>
        new() { RemoveManifest = new() { Repository = "shop/web", Digest = Digest(number) } };

    private static ByteString Hash(byte number) => ByteString.CopyFrom([.. Enumerable.Repeat(number, 32)]);

    private static Operation Put(string name, byte password, Action<PutRegistryUser>? change = null)
    {
        var put = new PutRegistryUser { Name = name, PasswordHash = Hash(password) };
        change?.Invoke(put);
        return new() { PutRegistryUser = put };
    }
}
