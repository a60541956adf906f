using Orchestrator.Model;
using Orchestrator.Tests.Model;
using Orchestrator.Transport;
using Xunit;

namespace Orchestrator.Tests.Control.Images;

public sealed class FetchedDocumentsTests
{
    [Fact]
    public async Task Workers_get_a_manifest_from_the_leader_once_a_service_uses_its_image()
    {
        await using var registry = await FakeRegistry.StartAsync();
        await using var group = await ServerGroup.StartAsync(1);
        var api = new Api.ApiClient(group.Channel(Role.Admin));
        var worker = new ImageSharing.ImageSharingClient(group.Channel(Role.Agent, "n1"));
        var request = new FindBlobRequest { Image = registry.Digest, Digest = registry.Digest, ForDocument = true };
        var spec = Specs.Stack("shop", Specs.Service("web", 1, registry.Image));

        await api.PlanStackAsync(new() { Spec = spec }, cancellationToken: ServerGroup.Deadline);
        var unused = await worker.FindBlobAsync(request, cancellationToken: ServerGroup.Deadline);
        await api.ApplyStackAsync(new() { Spec = spec }, cancellationToken: ServerGroup.Deadline);
        var used = await worker.FindBlobAsync(request, cancellationToken: ServerGroup.Deadline);

        Assert.Empty(unused.Document);
        Assert.Equal(registry.Digest, Orchestrator.Oci.Digest.Of(used.Document.Span).ToString());
    }
}
