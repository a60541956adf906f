using Orchestrator.Control.Images;
using Orchestrator.Control.Updates;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.Specs;
using Orchestrator.Oci.Registry;
using Orchestrator.Tests.Model;
using Orchestrator.Tests.Model.Images;
using Xunit;
using FakeCluster = Orchestrator.Tests.Model.FakeCluster;

namespace Orchestrator.Tests.Control.Updates;

/// <summary>The node has built the image that the service runs.</summary>
public sealed class ImageSourceTests : IDisposable
{
    private const string Pushed = "localhost:4602/shop/web:1.0";

    private readonly ImageLookups _lookups =
        new ImageLookups(new RegistryOptions(), new FetchedDocuments(), TimeSpan.FromMinutes(1));

    private readonly FakeCluster _cluster = new FakeCluster();

    public ImageSourceTests() => _cluster.AddNode("n1");

    public void Dispose() => _lookups.Dispose();

    [Fact]
    public void A_built_image_is_not_looked_up_under_its_name() => Assert.True(Start("shop-web").IsLocal);

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public async Task The_cluster_s_registry_is_followed_without_a_request(int part, bool isSame)
    {
        Push(1, "linux/amd64", "1.0");
        Push(2, "linux/amd64", "1.1");
        Push(3, "linux/s390x", "other");
        _cluster.Do(Pushes.Push(Pushes.Index(4, part, 3), "n1", "1.0"));

        var source = Start(Pushed);

        Assert.False(source.IsLocal || source.MustAsk(TimeSpan.Zero));
        Assert.Equal(Pushes.Digest(4), (await source.FindDigestAsync(TimeSpan.Zero)).Value);
        Assert.Equal(["1.1"], (await source.FindNewerTagsAsync()).Value);
        Assert.Equal(isSame, (await source.ReadAsync(Pushes.Digest(4), TimeSpan.Zero)).Value!.IsSame);
    }

    [Fact]
    public async Task An_apply_keeps_the_running_digest_of_the_cluster_s_registry()
    {
        Push(1, "linux/amd64", "1.0");
        Start(Pushed);
        Push(2, "linux/amd64", "1.0");
        var spec = Specs.Stack("shop", Specs.Service("web", 0, Pushed).With(s => s.AutoUpdate = new AutoUpdate()));
        using var client = new RegistryClient(new RegistryOptions());

        await new ImageResolver(client).ResolveAsync(spec, _cluster.State, ServerGroup.Deadline);

        Assert.Equal(Pushes.Digest(1), spec.Services[0].Container.ImageDigest);
    }

    private void Push(int number, string platform, string tag) =>
        _cluster.Do(Pushes.Push(new RegistryManifest(Pushes.Image(number)) { Platform = platform }, "n1", tag));

    private ImageSource Start(string image)
    {
        _cluster.Apply(Specs.Service("web", 0, image).WithDigest(Pushes.Digest(1), []));
        var report = new ImageReport { Put = { new NodeImage { Digest = Pushes.Digest(1), IsMade = true } } };
        var nodes = new Dictionary<string, SharingNode> { ["n1"] = SharingNode.Empty.After(report, 1) };
        return new ImageSource(_cluster.State, _cluster.State.Services["shop/web"], nodes, _lookups);
    }
}
