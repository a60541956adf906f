using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Previews;
using Xunit;

namespace Orchestrator.Tests.Model.PreviewCopies;

public sealed class DataPortTests
{
    private readonly CopyStory _story = new CopyStory();

    private int Addresses => PreviewStatuses.Of(_story.Cluster.State, _story.Preview).Addresses.Count;

    private string Warning => string.Concat(DataPorts.Warnings(_story.Preview.Spec, _story.Preview.PreviewData));

    [Theory, InlineData(PortMode.Ingress), InlineData(PortMode.Host)]
    public void The_port_of_copied_data_follows_the_permit_without_new_replicas(PortMode mode)
    {
        _story.Apply(CopyStory.File().With(file => file.Services[0].Ports[0].Mode = mode));
        _story.EndCopy();
        var db = _story.Newest("db");
        Assert.Equal((1, 1, PortMode.Ingress), (_story.Entries, Addresses, db.Spec.Ports[0].Mode));
        Assert.Contains("`orc stack allow shop preview:ports`", Warning);

        _story.Allow(DataPermits.Ports);
        Assert.Equal((2, 2), (_story.Entries, Addresses));
        Assert.EndsWith("without a password", Warning);

        _story.Deny(DataPermits.Ports);
        Assert.Equal((1, db.Id), (_story.Entries, _story.Newest("db").Id));
    }

    [Theory, InlineData(PortMode.Ingress), InlineData(PortMode.Host)]
    public void A_preview_without_data_needs_the_permit_too(PortMode mode)
    {
        _story.Apply(CopyStory.File().With(file => file.Services[0].Ports[0].Mode = mode), noData: true);
        Assert.Equal((1, PortMode.Ingress), (_story.Entries, _story.Newest("db").Spec.Ports[0].Mode));

        _story.Allow(DataPermits.Ports);
        Assert.Equal((2, ""), (_story.Entries, Warning));
    }

    [Fact]
    public void An_upgrade_closes_the_previews_of_an_earlier_release_without_new_replicas()
    {
        var cluster = new FakeCluster();
        cluster.Do(new Operation { PutCluster = new Cluster { Id = "c", FormatLevel = FormatLevel.Eighth - 1 } });
        cluster.AddNode("a");
        cluster.Apply(Specs.Service("db"));
        var story = new CopyStory(cluster);
        story.Apply(CopyStory.File(), noData: true);
        var db = story.Newest("db").Id;
        Assert.Equal((false, 2), (story.IsClosed, story.Entries));

        story.Do(new Operation { RaiseFormatLevel = new RaiseFormatLevel { Level = FormatLevel.Eighth } });

        Assert.Equal((true, 1, db), (story.IsClosed, story.Entries, story.Newest("db").Id));
    }

    [Fact]
    public void The_fourth_level_refuses_the_permit_in_the_words_of_its_servers() => Assert.EndsWith(
        "preview:data|outside, preview-secret:NAME, previews:NUMBER",
        Permits.FindError(DataPermits.Ports, FormatLevel.Fourth));
}
