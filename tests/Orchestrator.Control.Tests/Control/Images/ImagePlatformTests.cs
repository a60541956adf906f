using Grpc.Core;
using Orchestrator.Control.Images;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Oci.Registry;
using Orchestrator.Tests.Model;
using Xunit;
using FakeCluster = Orchestrator.Tests.Model.FakeCluster;

namespace Orchestrator.Tests.Control.Images;

/// <summary>The only worker is an arm64 machine, whatever the server is.</summary>
public sealed class ImagePlatformTests : IDisposable
{
    private readonly RegistryClient _client = new RegistryClient(new RegistryOptions { AttemptsMax = 1 });
    private readonly FakeCluster _cluster = new FakeCluster();
    private readonly ImageResolver _resolver;

    public ImagePlatformTests()
    {
        _resolver = new ImageResolver(_client);
        _cluster.AddNode("pi");
        _cluster.SetArchitecture("pi", "arm64");
    }

    public void Dispose() => _client.Dispose();

    [Theory]
    [InlineData("arm64")]
    [InlineData("arm")]
    [InlineData("amd64 arm64 s390x")]
    public async Task An_index_is_pinned_with_its_platforms(string architectures)
    {
        await using var registry = await FakeRegistry.StartAsync();
        registry.Architectures = [.. architectures.Split(' '), "unknown"];

        var (spec, warnings) = await ResolveAsync($"{registry.Address}/app:index");

        Assert.Equal(registry.IndexDigest, spec.Container.ImageDigest);
        Assert.Equal(architectures.Split(' ').Select(name => $"linux/{name}"), spec.ImagePlatforms);
        Assert.Empty(warnings);
    }

    [Fact]
    public async Task An_index_for_no_worker_is_refused()
    {
        await using var registry = await FakeRegistry.StartAsync();
        registry.Architectures = ["amd64"];

        var refused = await Assert.ThrowsAsync<RpcException>(() => ResolveAsync($"{registry.Address}/app:index"));

        Assert.Contains("platform linux/arm64; it supports linux/amd64", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_platforms_of_an_earlier_release_s_image_are_read_once()
    {
        await using var registry = await FakeRegistry.StartAsync();
        _cluster.Apply(Specs.Service("web", 0, registry.Image).With(s => s.Container.ImageDigest = registry.Digest));

        var (spec, warnings) = await ResolveAsync(registry.Image);
        registry.Requests.Clear();
        await ResolveAsync(registry.Image);

        Assert.Equal(["linux/amd64"], spec.ImagePlatforms);
        Assert.Contains("no node can run the image", Assert.Single(warnings), StringComparison.Ordinal);
        Assert.Equal(["HEAD /v2/app/manifests/1"], registry.Requests);
    }

    [Fact]
    public async Task The_platforms_stay_while_the_registry_fails()
    {
        await using var registry = await FakeRegistry.StartAsync();
        _cluster.Apply((await ResolveAsync(registry.Image)).Spec);
        registry.Refusal = 503;

        Assert.Equal(["linux/amd64"], (await ResolveAsync(registry.Image)).Spec.ImagePlatforms);
    }

    private async Task<(ServiceSpec Spec, IReadOnlyList<string> Warnings)> ResolveAsync(string image)
    {
        var stack = Specs.Stack("shop", Specs.Service("web", 1, image));
        var warnings = await _resolver.ResolveAsync(stack, _cluster.State, TestContext.Current.CancellationToken);
        var findings = ChangeFindings.Of(
            _cluster.State, new Change { Operations = { Specs.Put(stack) } }, ChangeFacts.None);
        return (stack.Services[0], [.. warnings.Concat(findings).Select(finding => finding.Describe())]);
    }
}
