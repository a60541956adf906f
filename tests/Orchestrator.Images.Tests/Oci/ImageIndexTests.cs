using System.Text.Json;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Oci;

public sealed class ImageIndexTests
{
    [Theory]
    [InlineData("linux/arm64", "linux/arm/v7 linux/arm64/v8", "linux/arm64/v8")]
    [InlineData("linux/arm64", "linux/amd64 linux/arm/v5 linux/arm/v7", "linux/arm/v7")]
    [InlineData("linux/arm64", "windows/arm", null)]
    [InlineData("linux/amd64", "linux/arm/v7", null)]
    public void A_machine_takes_the_best_image_that_it_can_run(string machine, string platforms, string? expected)
    {
        var index = JsonSerializer.Deserialize(Write(platforms).Content, OciJson.Default.ImageIndex)!;
        Assert.Equal(expected, index.Choose(Platform.Parse(machine))?.Platform!.Platform.ToString());
    }

    [Fact]
    public void The_order_of_the_builds_does_not_change_the_digest() =>
        Assert.Equal(Write("linux/amd64 linux/arm64").Digest, Write("linux/arm64 linux/amd64").Digest);

    private static FetchedManifest Write(string platforms) =>
        OciDocuments.WriteIndex(platforms.Split(' ').Select(text => (Platform.Parse(text), Digest.Of("a"u8), 1L)));
}
