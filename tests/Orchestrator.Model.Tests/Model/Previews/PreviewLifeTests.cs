using Orchestrator.Model;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Routes;
using Orchestrator.Model.State;
using Xunit;

namespace Orchestrator.Tests.Model.Previews;

public sealed class PreviewLifeTests
{
    private const string Name = "shop.pr-1", Host = "pr-1--shop.shop.test";

    private readonly FakeCluster _cluster = new FakeCluster();

    public PreviewLifeTests()
    {
        _cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Fourth } });
        _cluster.AddNode("a", cpus: 4);
        _cluster.Apply(Web());
    }

    private PreviewLeftovers Leftovers => new PreviewLeftovers(_cluster.State);

    [Fact]
    public void An_apply_moves_the_end_and_a_change_of_the_clock_does_not()
    {
        Apply(Put(Web()));
        _cluster.Sleep(PreviewLimits.UsualLifeMs - 1000);
        Apply(Put(Web(), options: new PreviewOptions { LivesMs = 60_000 }));
        _cluster.Sleep(2000);
        _cluster.SetClock(PreviewLimits.DayMs);

        Expire();
        Assert.Contains(Name, _cluster.State.Stacks.Keys);
        _cluster.Sleep(60_000);
        Expire();
        Assert.Equal(["shop"], _cluster.State.Stacks.Keys);
    }

    [Fact]
    public void No_operation_lets_a_preview_break_its_rules()
    {
        Apply(Put(Web()));
        var run = _cluster.State.Services[$"{Name}/web"].Spec.Clone();
        run.Container.Mounts[0] = new MountSpec { Source = "shop_data", External = true, Target = "/data" };
        var schedule = new VolumeSchedule { Volume = $"{Name}_data", Record = new() { Plan = new() } };

        Refused("need its password", Specs.Put(Specs.Stack(Name, Web()).WithItsVolumes()));
        Refused("volumes of its own", new Operation { StartRun = new() { Stack = Name, Spec = run, Suffix = "r" } });
        Refused("no scheduled backups", new Operation { PutVolumeSchedule = schedule });
        Refused("1s to 30d", Put(Web(), options: new PreviewOptions { LivesMs = long.MaxValue }));
        Refused("belongs to another stack", Put(Web(), options: new PreviewOptions { Name = "pr-2" }));
        Refused("there is no stack bank", Put(Web(), "bank.pr-1"));
    }

    [Fact]
    public void An_untrusted_preview_stays_so()
    {
        Apply(Put(Web(), options: new PreviewOptions { Untrusted = true }));
        Apply(Put(Web()));

        Assert.True(_cluster.State.Stacks[Name].Preview.Untrusted);
    }

    [Fact]
    public void Previews_have_a_limit_and_count_for_a_quota_but_never_block_their_parent()
    {
        SetPolicy(new UpdatePolicyRequest { Stack = "shop", Allow = { "previews:2" }, Replicas = 3 });
        Apply(Put(Web()));

        Refused("shop with its previews would have 4 replicas", Put(Specs.Service("web", 2), "shop.b"));
        Apply(Put(Web(), "shop.b"));
        Refused("may have 2 previews", Put(Web(), "shop.c"));
        _cluster.Do(Specs.Scale("shop/web", 3));
    }

    [Fact]
    public void A_preview_gives_its_room_to_any_real_service()
    {
        Apply(Put(Specs.Service("web").Reserve(3, 1).With(web => web.MinAvailable = 1)));
        Assert.Equal(1, _cluster.Running($"{Name}/web"));

        Apply(Specs.Put(Specs.Stack("bank", Specs.Service("api").Reserve(3, 1).With(api => api.Priority = -1000))));

        Assert.Equal((1, 0), (_cluster.Running("bank/api"), _cluster.Running($"{Name}/web")));
    }

    [Fact]
    public void The_volumes_of_a_removed_preview_are_left_for_the_leader_and_block_its_name()
    {
        Apply(Put(Web()));
        Assert.Empty(Leftovers.Volumes);

        _cluster.Do(Remove(Name));
        Assert.Empty(Leftovers.VolumesOn("a"));
        _cluster.Settle();

        Assert.Equal($"{Name}_data", Assert.Single(Leftovers.VolumesOn("a")).Name);
        Refused("still being removed", Put(Web()));
        _cluster.Do(new Operation { ForgetVolume = new ForgetVolume { Name = $"{Name}_data", NodeId = "a" } });
        Assert.True(Leftovers.IsCleared(Name));
        Apply(Put(Web()));
    }

    [Fact]
    public void The_volume_of_a_replica_that_never_started_is_removed_too()
    {
        _cluster.Do(Put(Web()));
        _cluster.Reconcile();
        var rejected = new SetObserved
        {
            ReplicaId = _cluster.State.ReplicasOf($"{Name}/web").All.Single().Id, NodeId = "a",
            Observed = new Observed { State = ReplicaState.Rejected },
        };

        _cluster.Do(new Operation { SetObserved = rejected }, Remove(Name));

        Assert.Single(Leftovers.Volumes);
    }

    [Fact]
    public void Previews_end_with_their_parent_whose_volumes_stay()
    {
        Apply(Put(Web()));

        Apply(Remove("shop"));

        Assert.Empty(_cluster.State.Stacks);
        Assert.Equal($"{Name}_data", Assert.Single(Leftovers.Volumes).Name);
        Assert.Equal(PreviewStatuses.Removing, Assert.Single(PreviewStatuses.Of(_cluster.State)).State);
    }

    [Fact]
    public void A_volume_that_a_real_stack_mounts_is_not_deleted()
    {
        Apply(Put(Web()));
        var mount = new MountSpec { Source = $"{Name}_data", External = true, Target = "/a" };
        Apply(Specs.Put(Specs.Stack("bank", Specs.Service("api").With(api => api.Container.Mounts.Add(mount)))));

        Apply(Remove(Name));

        Assert.Empty(Leftovers.Volumes);
    }

    [Fact]
    public void Only_the_images_that_nothing_else_needs_are_removed()
    {
        _cluster.Apply(Web("shared"));
        foreach (var digest in new[] { "shared", "old", "pulled", "imported", "new" })
            Apply(Put(Web(digest)));
        Apply(Remove(Name));
        var (own, nowMs) = (PreviewNames.ImageOf(Name, "web"), _cluster.NowMs);
        NodeImage[] images =
        [
            Image("shared", ("shop-web", 1), ($"{own}:a", 1)), Image("old"), Image("pulled", ("redis", 0)),
            Image("imported", ("base", 1)), Image("new", (own, 1)), Image("foreign"),
            Image("next", ($"{own}:b", nowMs + 1)), Image("unapplied", ("orc-preview/shop.b/web", nowMs)),
        ];

        Assert.Equal([$"{own}:a", "old", "pulled", own], Leftovers.ImagesOf(images, nowMs).Select(each => each.Name));
        Assert.Equal(6, Leftovers.ImagesOf(images, nowMs + PreviewLeftovers.BuildMs + 1).Count());
    }

    [Fact]
    public void An_ordered_certificate_ends_with_the_preview_also_if_it_comes_late()
    {
        Apply(Put(Web().With(web => web.Http[0].Ordered = true)));
        _cluster.Do(Certificate(Host));
        Assert.Single(_cluster.State.Secrets);

        Apply(Remove(Name));
        Assert.Empty(_cluster.State.Secrets);
        _cluster.Do(Certificate(Host));
        Assert.Empty(_cluster.State.Secrets);
    }

    [Fact]
    public void A_plain_apply_does_not_bring_the_end_closer()
    {
        RaiseLevel();
        Apply(Put(Web(), options: new PreviewOptions { LivesMs = PreviewLimits.LifeMostMs }));
        var endsMs = _cluster.State.Stacks[Name].Preview.EndsMs;

        Apply(Put(Web()));

        Assert.Equal(endsMs, _cluster.State.Stacks[Name].Preview.EndsMs);
    }

    [Fact]
    public void The_volume_of_a_preview_cannot_be_renamed()
    {
        RaiseLevel();
        Apply(Put(Web()));

        var rename = new RenameVolume { Name = $"{Name}_data", To = "bank_data" };

        Refused("ends with its preview", new Operation { RenameVolume = rename });
    }

    [Fact]
    public void A_lower_number_of_previews_replaces_the_earlier_one()
    {
        RaiseLevel();
        SetPolicy(new UpdatePolicyRequest { Stack = "shop", Allow = { "previews:50" } });
        SetPolicy(new UpdatePolicyRequest { Stack = "shop", Allow = { "previews:0" } });

        Refused("may have 0 previews", Put(Web()));
        SetPolicy(new UpdatePolicyRequest { Stack = "shop", Deny = { "previews:50" } });
    }

    [Fact]
    public void A_volume_that_a_real_stack_has_taken_over_outlives_that_stack()
    {
        RaiseLevel();
        Apply(Put(Web()));
        var mount = new MountSpec { Source = $"{Name}_data", External = true, Target = "/a" };
        Apply(Specs.Put(Specs.Stack("bank", Specs.Service("api").With(api => api.Container.Mounts.Add(mount)))));

        Apply(Remove(Name));
        Refused("has left the volume", Put(Web()));
        Apply(Remove("bank"));

        Assert.Empty(Leftovers.Volumes);
    }

    [Fact]
    public void A_new_preview_does_not_get_a_volume_of_unknown_origin()
    {
        RaiseLevel();
        Apply(new Operation { PutVolume = new PutVolume { Name = $"{Name}_data", NodeId = "a" } });

        var backup = _cluster.State.ToSnapshot().Clone();
        backup.Cluster.RestoreId = "restored";
        var change = new Change { Operations = { Put(Web(), options: new PreviewOptions { Untrusted = true }) } };
        Refusal? ApplyTo(ClusterState state) => state.Apply(change, state.Revision + 1, state.Term).Result.Refusal;

        Assert.Null(ApplyTo(_cluster.State));
        Assert.Contains("has left the volume", ApplyTo(ClusterState.FromSnapshot(backup))?.Message);
    }

    [Fact]
    public void A_preview_takes_the_wildcard_certificate_of_its_domain_and_leaves_it()
    {
        Apply(Put(Web().With(web => web.Http[0].Ordered = true)));

        _cluster.Do(Certificate("*.shop.test"));

        Assert.Equal("*.shop.test", _cluster.State.Services[$"{Name}/web"].Certificates[Host]);
        Apply(Remove(Name));
        Assert.True(_cluster.State.Secrets["*.shop.test"].Newest);
    }

    private static ServiceSpec Web(string digest = "") => Specs.Service("web").Mount("data").Route("shop.test")
        .With(web => (web.Container.ImageDigest, web.StaysAwake) = (digest, true));

    private static Operation Put(ServiceSpec service, string stack = Name, PreviewOptions? options = null) => new()
    {
        PutStack = new PutStack
        {
            Spec = PreviewSpec.Of(Specs.Stack(stack, service).WithItsVolumes()).Spec, Preview = options,
        },
    };

    private static Operation Remove(string stack) => new() { RemoveStack = new RemoveStack { Name = stack } };

    private static Operation Certificate(string host) => new()
    {
        PutCertificate = new PutCertificate
        {
            Host = host, Secret = new Secret { Name = HttpRoutes.CertificateName(host), Version = host },
        },
    };

    private static NodeImage Image(string digest, params (string Name, long MadeMs)[] names) => new()
    {
        Digest = digest, Names = { names.Select(each => new NodeImageName { Name = each.Name, MadeMs = each.MadeMs }) },
    };

    private void Apply(Operation operation)
    {
        _cluster.Do(operation);
        _cluster.Settle();
    }

    private void RaiseLevel() => _cluster.Do(
        new Operation { RaiseFormatLevel = new RaiseFormatLevel { Level = FormatLevel.Fifth } });

    private void Expire() => _cluster.Do(new Operation { ExpirePreview = new ExpirePreview { Stack = Name } });

    private void SetPolicy(UpdatePolicyRequest update) =>
        _cluster.Do(new Operation { ChangeAccounts = new ChangeAccounts { UpdatePolicy = update } });

    private void Refused(string words, Operation operation) =>
        Assert.Contains(words, _cluster.Propose(operation).Refusal?.Message, StringComparison.Ordinal);
}
