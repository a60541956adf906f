using Orchestrator.Model;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Volumes;
using Orchestrator.Tests.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.PreviewCopies;

public sealed class PreviewGateTests
{
    private readonly CopyStory _story = new CopyStory();

    [Fact]
    public void No_replica_starts_before_the_copy_and_the_database_then_needs_exactly_that_copy()
    {
        _story.Allow("preview:ports");
        var original = _story.Cluster.State.Volumes[DataCluster.Data];
        _story.Apply(CopyStory.File());
        Assert.Equal((0, 0), (_story.Placed.Length, _story.Entries));

        _story.EndCopy();

        Assert.Equal(["db", "web"], _story.Placed);
        Assert.Equal(("c", 2), (_story.Newest("db").NodeId, _story.Entries));
        Assert.Equal(
            [KeyValuePair.Create(CopyStory.Volume, "copy")],
            VolumeNames.FoundBy(_story.Cluster.State, _story.Newest("db")));
        Assert.Equal(CopyStory.Name, _story.Cluster.State.Volumes[CopyStory.Volume].Stack);
        Assert.Same(original, _story.Cluster.State.Volumes[DataCluster.Data]);
    }

    [Fact]
    public void A_failed_job_keeps_all_closed_until_a_corrected_one_has_succeeded()
    {
        _story.Allow("preview:ports");
        _story.Apply(CopyStory.File(job: "bad"));
        _story.EndCopy();
        Assert.Equal(["db"], _story.Placed);
        Assert.Equal((0, false), (_story.Entries, PreviewGates.IsCleaned(_story.Cluster.State, _story.Preview)));
        Assert.Contains("job scrub has failed", _story.Newest("web").Message);

        _story.Apply(CopyStory.File(job: "once"));
        Assert.True(PreviewGates.IsCleaned(_story.Cluster.State, _story.Preview));
        _story.Do(_story.Note(PreviewDataPhase.Open));

        Assert.Equal(["db", "web"], _story.Placed);
        Assert.Equal(2, _story.Entries);
    }

    [Fact]
    public void A_job_without_replicas_has_cleaned_nothing()
    {
        _story.Apply(CopyStory.File(job: "bad"));
        _story.EndCopy();

        _story.Do(Specs.Scale($"{CopyStory.Name}/scrub", 0));

        Assert.False(PreviewGates.IsCleaned(_story.Cluster.State, _story.Preview));
    }

    [Fact]
    public void A_failed_copy_starts_nothing_and_the_next_apply_begins_anew()
    {
        _story.Apply(CopyStory.File());
        var late = _story.Note(PreviewDataPhase.Cleaning);
        _story.Do(_story.Note(PreviewDataPhase.Failed, "the disk is full"));
        Assert.Empty(_story.Placed);
        Assert.Equal(ReplicaReason.PreviewBlocked, _story.Newest("db").Reason);
        Assert.Contains("the disk is full", _story.Newest("db").Message);

        _story.Apply(CopyStory.File());

        Assert.True(PreviewGates.NeedsCopy(_story.Cluster.State, _story.Preview));
        Assert.NotNull(_story.Cluster.Propose(late).Refusal);
    }

    [Fact]
    public void A_copy_goes_on_through_an_update_but_never_reaches_a_later_preview_of_the_same_name()
    {
        _story.Apply(CopyStory.File());
        var (made, late) = (_story.Preview.PreviewData.MadeRevision, _story.Note(PreviewDataPhase.Cleaning));
        _story.Apply(CopyStory.File().With(file => file.Services[1].Container.Image = "next"));
        Assert.Equal(made, _story.Preview.PreviewData.MadeRevision);

        _story.Do(new Operation { RemoveStack = new RemoveStack { Name = CopyStory.Name } });
        Assert.NotNull(_story.Cluster.Propose(late).Refusal);
        _story.Apply(CopyStory.File());

        Assert.NotNull(_story.Cluster.Propose(late).Refusal);
        Assert.DoesNotContain(CopyStory.Volume, _story.Cluster.State.Volumes.Keys);
    }

    [Fact]
    public void The_way_out_follows_the_permit_without_new_replicas()
    {
        _story.Apply(CopyStory.File());
        _story.EndCopy();
        var (web, wasClosed) = (_story.Newest("web").Id, _story.IsClosed);

        _story.Allow("preview:outside");
        Assert.Equal((true, false), (wasClosed, _story.IsClosed));
        _story.Deny("preview:outside");
        _story.Apply(CopyStory.File());

        Assert.Equal((true, web), (_story.IsClosed, _story.Newest("web").Id));
        Assert.False(_story.Cluster.State.Networks["shop_default"].Closed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Without_data_only_an_untrusted_preview_is_closed(bool isUntrusted)
    {
        _story.Allow("preview:outside");

        _story.Apply(CopyStory.File(job: "bad"), noData: !isUntrusted, isUntrusted);

        Assert.Equal(["db", "web"], _story.Placed);
        Assert.Equal((isUntrusted, 2), (_story.IsClosed, _story.Preview.Spec.Services.Count));
        Assert.Empty(_story.Preview.PreviewData.Volumes);
    }

    [Fact]
    public void A_preview_with_data_rests_while_its_permit_is_withdrawn()
    {
        _story.Apply(CopyStory.File());
        _story.EndCopy();

        _story.Deny("preview:data");

        Assert.Empty(_story.Placed);
        Assert.Equal("stopped", PreviewStatuses.Of(_story.Cluster.State, _story.Preview).State);
        Assert.Contains("orc preview rm shop.pr", _story.Apply(CopyStory.File()).Error);
        Assert.Equal("a", _story.Cluster.Place());
        _story.Allow("preview:data");
        Assert.Equal(["db", "web"], _story.Placed);
    }

    [Fact]
    public void A_full_pool_displaces_only_the_previews_that_have_files_on_its_node()
    {
        _story.Apply(CopyStory.File());
        _story.EndCopy();
        var report = new StandbyReport { Displaced = { "shop_data", CopyStory.Volume, "unknown" } };
        var node = _story.Cluster.State.Volumes[CopyStory.Volume].Copies[0].NodeId;

        Assert.Equal([CopyStory.Name], PreviewGates.FindDisplaced(_story.Cluster.State, node, report));
        Assert.Empty(PreviewGates.FindDisplaced(_story.Cluster.State, "another", report));
    }

    [Fact]
    public void A_service_with_a_secret_that_is_no_longer_shared_stops_until_it_has_its_own()
    {
        _story.Allow("preview-secret:key*");
        _story.Apply(CopyStory.File().WithSecret("web", "key", "parents"), noData: true, shared: "key");

        _story.Deny("preview-secret:key*");
        Assert.Equal(["db"], _story.Placed);
        _story.Apply(CopyStory.File().WithSecret("web", "key", "own"));

        Assert.Equal(["db", "web"], _story.Placed);
        Assert.Equal("own", _story.Newest("web").Spec.Container.Secrets[0].Version);
    }

    [Fact]
    public void A_stack_that_asks_for_the_subnet_of_a_preview_learns_how_to_free_it()
    {
        _story.Apply(CopyStory.File());
        var bank = Specs.Stack("bank", Specs.Service("web"));
        bank.Networks[0].Subnet = _story.Cluster.State.Networks[$"{CopyStory.Name}_default"].Subnet;

        Assert.Contains("`orc preview rm shop.pr` frees", _story.Cluster.Propose(Specs.Put(bank)).Refusal!.Message);
    }
}
