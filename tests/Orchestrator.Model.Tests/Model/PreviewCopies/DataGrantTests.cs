using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Tests.Compose;
using Orchestrator.Tests.Model.Volumes;
using Xunit;

namespace Orchestrator.Tests.Model.PreviewCopies;

public sealed class DataGrantTests
{
    [Fact]
    public void Without_the_permit_a_preview_stays_empty_and_the_user_learns_the_command()
    {
        var story = new CopyStory();
        story.Deny("preview:data");

        Assert.Contains("orc stack allow shop preview:data", Assert.Single(story.Apply(CopyStory.File()).Warnings));
        story.Allow("preview:data");

        Assert.Empty(story.Apply(CopyStory.File()).Volumes);
    }

    [Fact]
    public void An_update_keeps_the_data_and_cannot_pretend_that_there_is_none()
    {
        var story = new CopyStory();
        story.Apply(CopyStory.File());
        story.EndCopy();
        var data = story.Preview.PreviewData;

        Assert.Empty(story.Apply(CopyStory.File().With(file => file.Services[0].Container.Image = "next")).Warnings);

        Assert.Equal((data, "copy"), (story.Preview.PreviewData, story.Cluster.Copy("c", CopyStory.Volume).Arrival));
        Assert.NotNull(story.Apply(CopyStory.File(), noData: true).Error);
        Assert.NotNull(story.Apply(CopyStory.File(), isUntrusted: true).Error);
    }

    [Fact]
    public void A_file_without_the_job_of_its_parent_neither_gets_nor_opens_data()
    {
        var story = new CopyStory();
        var parent = story.Cluster.State.Stacks["shop"].Spec;
        story.Do(Specs.Put(new StackSpec(parent) { Preview = new PreviewSettings { Clean = "scrub" } }));

        var grant = DataGrant.Decide(story.Cluster.State, CopyStory.File(), noData: false, isUntrusted: false);
        story.Apply(CopyStory.File(job: "bad"));
        story.EndCopy();

        Assert.Empty(grant.Volumes);
        Assert.Contains("lacks the job scrub", Assert.Single(grant.Warnings));
        Assert.Contains("not clean yet", story.Apply(CopyStory.File()).Error);
    }

    [Fact]
    public void A_path_becomes_a_volume_with_its_files()
    {
        var story = new CopyStory(DataCluster.Start(Specs.Service("db").Bind("/srv/shop/data")));

        var grant = story.Apply(Specs.Stack(CopyStory.Name, Specs.Service("db").Bind("/home/me/data")));

        Assert.Equal("/srv/shop/data", Assert.Single(grant.Volumes).Source);
    }

    [Fact]
    public void The_volume_of_another_stack_is_never_copied()
    {
        var story = new CopyStory();
        story.Do(Specs.Put(Specs.Stack("bank", Specs.Service("db").Mount("data")).WithItsVolumes()));
        var user = Specs.Service("db").With(db =>
            db.Container.Mounts.Add(new MountSpec { Source = "bank_data", Target = "/data", External = true }));
        story.Do(Specs.Put(Specs.Stack("shop", user).With(shop =>
            shop.Volumes.Add(new VolumeSpec { Name = "data", ExternalName = "bank_data" }))));

        var grant = story.Apply(CopyStory.File());

        Assert.Empty(grant.Volumes);
        Assert.Contains("belongs to another stack", Assert.Single(grant.Warnings));
    }

    [Theory]
    [InlineData("scrub", "restart: 'no', profiles: [preview]", "", null)]
    [InlineData("srub", "restart: 'no'", "", "has no service 'srub'")]
    [InlineData("scrub", "restart: always", "", "must run once and end")]
    [InlineData("scrub", "x-orc-cron: '@hourly'", "", "must run once and end")]
    [InlineData("scrub", "restart: 'no'", ", depends_on: [scrub]", "service web needs scrub")]
    public void The_file_must_name_a_job_that_production_can_do_without(
        string name, string job, string web, string? error)
    {
        var text = $$"""
            x-orc-preview: {clean: {{name}}}
            services:
              web: {image: app{{web}}}
              scrub: {image: app, {{job}}}
            """;

        var result = ComposeFiles.Of(("compose.yaml", text)).Load();

        if (error is null)
            Assert.NotNull(CleaningJobs.Find(result.Spec!));
        else
            Assert.Contains(error, Assert.Single(result.Errors).Message);
    }

    [Theory]
    [InlineData("preview:data", true)]
    [InlineData("preview:outside", true)]
    [InlineData("preview-secret:db_*", true)]
    [InlineData("previews:50", true)]
    [InlineData("preview:*", false)]
    [InlineData("preview", false)]
    [InlineData("previews:-1", false)]
    public void Permits_for_previews_need_servers_that_know_them(string permit, bool isValid)
    {
        Assert.Equal(isValid, Permits.FindError(permit) is null);
        Assert.EndsWith("url:HOST, docker:read|root", Permits.FindError(permit, FormatLevel.Third));
    }

    [Fact]
    public void A_volume_that_the_commit_has_renamed_gets_a_warning()
    {
        var file = Specs.Stack(CopyStory.Name, Specs.Service("db").Mount("store")).WithItsVolumes();

        Assert.Contains("volume store begins empty", Assert.Single(new CopyStory().Apply(file).Warnings));
    }
}
