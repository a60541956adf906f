using System.Text.Json.Nodes;
using Orchestrator.Cli.Migrating.Review;
using Orchestrator.DockerSpecs;
using Xunit;

namespace Orchestrator.Tests.Cli.Migrating;

public sealed class PlaceholderNoteTests
{
    [Theory]
    [InlineData("{{index .Service.Labels \"com.docker.stack.namespace\"}}", false, 1)]
    [InlineData("rabbit@{{ .Node.Hostname }}", true, 1)]
    [InlineData("{{.Task.Slot}}", true, 1)]
    [InlineData("{{.Node.Hostname}}-{{.Task.Slot}}", false, 0)]
    [InlineData("{{.Service.Name}} com.docker.stack.namespace", true, 0)]
    public void A_placeholder_gets_a_note_if_its_new_value_matters(string text, bool hasData, int notes)
    {
        var container = RequestJson.Of(new JsonObject { ["Hostname"] = text });

        Assert.Equal(notes, PlaceholderNotes.Of(container, hasData).Count());
    }
}
