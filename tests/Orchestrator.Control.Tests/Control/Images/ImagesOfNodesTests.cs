using Grpc.Core;
using Orchestrator.Control.Images;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Model.Sources;
using Orchestrator.Oci.Registry;
using Orchestrator.Tests.Model;
using Xunit;
using FakeCluster = Orchestrator.Tests.Model.FakeCluster;

namespace Orchestrator.Tests.Control.Images;

/// <summary>Stacks with images that nodes have. The registry refuses connections.</summary>
public sealed class ImagesOfNodesTests : IDisposable
{
    private const string Registry = "127.0.0.1:1";

    private readonly RegistryClient _registry = new(new RegistryOptions { AttemptsMax = 1 });
    private readonly FakeCluster _cluster = new();
    private readonly Dictionary<string, SharingNode> _nodes = [];

    public void Dispose() => _registry.Dispose();

    [Fact]
    public async Task An_image_that_was_made_on_a_node_needs_no_registry()
    {
        Add("worker-1", "sha256:1", madeMs: 1, volume: "/data");

        var (spec, warnings) = await ResolveAsync();

        Assert.Equal("sha256:1", spec.Container.ImageDigest);
        Assert.Equal(["/data"], spec.Container.UnnamedVolumes);
        Assert.DoesNotContain(warnings, w => w.Contains("worker-1", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_newest_of_two_images_is_used_with_a_warning()
    {
        Add("worker-1", "sha256:1", madeMs: 1);
        Add("worker-2", "sha256:2", madeMs: 2);

        var (spec, warnings) = await ResolveAsync();

        Assert.Equal("sha256:2", spec.Container.ImageDigest);
        Assert.Equal(
            $"service web: image {Registry}/app:1 exists in two versions: that of node worker-2 is used, and node "
            + "worker-1 has an older one",
            Assert.Single(warnings));
    }

    [Theory, InlineData("sha256:1", 1), InlineData("sha256:2", 0)]
    public async Task Two_images_need_no_warning_if_the_service_has_the_newest_one(string deployed, int warnings)
    {
        Add("worker-1", "sha256:1", madeMs: 1);
        Add("worker-2", "sha256:2", madeMs: 2);
        var service = Specs.Service("web", 1, $"{Registry}/app:1");
        service.Container.ImageDigest = deployed;
        _cluster.Do(Specs.Put(Specs.Stack("shop", service)));

        Assert.Equal(warnings, (await ResolveAsync()).Warnings.Count);
    }

    [Fact]
    public async Task An_image_that_a_node_pulled_replaces_a_silent_registry()
    {
        Add("worker-1", "sha256:1", madeMs: 0);

        var (spec, warnings) = await ResolveAsync();

        Assert.Equal("sha256:1", spec.Container.ImageDigest);
        Assert.Contains("the version that node worker-1 has", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_policy_always_asks_the_registry()
    {
        Add("worker-1", "sha256:1", madeMs: 1);

        var (_, warnings) = await ResolveAsync(new ImageHints([], ["web"], []));

        Assert.Contains("unreachable", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_image_that_was_just_built_is_used_exactly()
    {
        Add("worker-1", "sha256:1", madeMs: 1);
        Add("worker-2", "sha256:2", madeMs: 2);

        var (spec, warnings) = await ResolveAsync(new ImageHints(["sha256:1"], [], []));

        Assert.Equal("sha256:1", spec.Container.ImageDigest);
        Assert.DoesNotContain(warnings, w => w.Contains("worker", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_built_image_must_be_on_a_node()
    {
        Add("worker-1", "sha256:1", madeMs: 1);

        var refused = await Assert.ThrowsAsync<RpcException>(() => ResolveAsync(new ImageHints(["sha256:3"], [], [])));

        Assert.Contains("sha256:3, which was just built", refused.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_loaded_image_runs_on_the_platforms_for_which_nodes_have_it()
    {
        AddMember("worker-1", "linux/arm64/v8");
        Assert.Equal(["linux/arm64"], (await ResolveAsync()).Spec.ImagePlatforms);

        AddMember("worker-2", "linux/amd64");
        Assert.Equal(["linux/amd64", "linux/arm64"], (await ResolveAsync()).Spec.ImagePlatforms);
    }

    [Fact]
    public async Task A_built_index_must_be_on_nodes_for_all_of_its_platforms()
    {
        AddMember("worker-1", "linux/amd64");
        await Assert.ThrowsAsync<RpcException>(() => ResolveAsync(new ImageHints(["sha256:1"], [], [])));
    }

    [Fact]
    public async Task A_plan_needs_no_image_that_the_apply_will_build()
    {
        var (service, _) = await ResolveAsync(new ImageHints([], [], ["web"]));

        Assert.Equal("", service.Container.ImageDigest);
    }

    [Fact]
    public async Task Without_any_copy_the_stack_is_refused() =>
        await Assert.ThrowsAsync<RpcException>(() => ResolveAsync());

    private async Task<(ServiceSpec Spec, IReadOnlyList<string> Warnings)> ResolveAsync(
        ImageHints? hints = null)
    {
        var service = Specs.Service("web", 1, $"{Registry}/app:1");
        service.Container.ImageDigest = hints?.Built.FirstOrDefault() ?? "";
        var stack = Specs.Stack("shop", service);
        var images = new Orchestrator.Control.Images.ImageResolver(_registry) { Nodes = () => _nodes };
        var warnings = await images.ResolveAsync(
            stack, _cluster.State, TestContext.Current.CancellationToken, hints: hints);
        return (stack.Services[0], [.. warnings.Select(finding => finding.Problem)]);
    }

    [Theory]
    [InlineData(true, "sha256:1", "sha256:1")]
    [InlineData(true, "sha256:0", "sha256:2")]
    [InlineData(false, "sha256:1", "sha256:2")]
    public async Task A_repair_keeps_its_built_image_while_a_node_has_it(bool isRepair, string good, string expected)
    {
        Add("worker-1", "sha256:1", madeMs: 1);
        Add("worker-2", "sha256:2", madeMs: 2);
        var key = GitRuns.KeyOf(Specs.Service("web", 1, $"{Registry}/app:1"));
        var held = new Dictionary<string, string> { [key] = good };

        var (spec, _) = await ResolveAsync(new ImageHints(["sha256:2"], [], []) { Held = held, IsRepair = isRepair });

        Assert.Equal(expected, spec.Container.ImageDigest);
    }

    private void AddMember(string node, string platform)
    {
        Add(node, "sha256:1", madeMs: 1);
        var image = _nodes[node].Images.Single();
        (image.Platform, image.ManifestDigest) = (platform, platform);
        image.Members.Add(["linux/amd64", "linux/arm64/v8"]);
    }

    private void Add(string node, string digest, long madeMs, params string[] volume)
    {
        _cluster.AddNode(node);
        var image = new NodeImage
        {
            Digest = digest,
            Names = { new NodeImageName { Name = $"{Registry}/app:1", MadeMs = madeMs } },
            Volumes = { volume },
        };
        _nodes[node] = SharingNode.Empty.After(new ImageReport { Whole = true, Put = { image } }, 0);
    }
}
