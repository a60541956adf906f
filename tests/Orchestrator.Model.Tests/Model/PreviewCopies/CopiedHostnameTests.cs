using Orchestrator.Model.Previews;
using Xunit;

namespace Orchestrator.Tests.Model.PreviewCopies;

public sealed class CopiedHostnameTests
{
    private readonly CopyStory _story = new CopyStory();

    private string OfParent => _story.Cluster.State.ReplicasOf("shop/db").Slot(1).Newest!.SlotHostname;

    [Theory, InlineData("db"), InlineData("renamed")]
    public void A_slot_with_copied_data_has_the_host_name_of_its_source_through_updates(string service)
    {
        var file = CopyStory.File().With(spec => spec.Services[0].Name = service);
        _story.Apply(file);
        _story.EndCopy();
        var first = _story.Newest(service);

        _story.Apply(file.With(spec => spec.Services[0].Container.Image = "next"));

        Assert.NotEmpty(OfParent);
        Assert.NotEqual(first.Id, _story.Newest(service).Id);
        Assert.Equal((OfParent, OfParent), (first.SlotHostname, _story.Newest(service).SlotHostname));
    }

    [Fact]
    public void A_placeholder_names_the_service_of_the_parent_unless_the_preview_runs_with_it()
    {
        const string Hostname = "{{ .Service.Name }}-{{.Task.Slot}}";
        var file = CopyStory.File().With(spec => spec.Services[0].Container.Hostname = Hostname);

        Assert.Equal("shop_db-{{.Task.Slot}}", PreviewSpec.Of(file).Spec.Services[0].Container.Hostname);
        Assert.Equal(Hostname, PreviewSpec.Of(file, present: file).Spec.Services[0].Container.Hostname);
    }
}
