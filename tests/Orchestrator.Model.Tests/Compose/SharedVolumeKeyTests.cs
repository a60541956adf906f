using Orchestrator.Compose.Loading;
using Xunit;

namespace Orchestrator.Tests.Compose;

public sealed class SharedVolumeKeyTests
{
    [Theory, InlineData("files:/srv"), InlineData("{type: volume, source: files, target: /srv, x-orc-shared: true}")]
    public void Each_mount_knows_that_its_volume_is_shared(string mount)
    {
        var result = Load(mount, "x-orc-shared: true");

        Assert.Empty(result.Errors);
        Assert.True(result.Spec!.Volumes.Single().Shared);
        Assert.True(result.Spec.Services.Single().Container.Mounts.Single() is { SharedVolume: true, Shared: false });
    }

    [Theory]
    [InlineData("files:/var/lib/mysql", "x-orc-shared: true", 4, "is refused for the database in /var/lib/mysql")]
    [InlineData("files:/srv", "x-orc-shared: true, x-orc-ephemeral: true", 4, "excludes x-orc-ephemeral")]
    [InlineData("files:/srv", "x-orc-shared: true, name: 'a{{.Task.Slot}}'", 4, "the same for each replica")]
    [InlineData("files:/srv", "x-orc-shared: true, driver_opts: {type: tmpfs, device: tmpfs}", 6, "with driver_opts")]
    [InlineData("{type: volume, source: files, target: /srv, x-orc-shared: true}", "", 4, "belongs to the volume")]
    public void A_misuse_is_refused_with_its_line(string mount, string keys, int line, string words)
    {
        var error = Assert.Single(Load(mount, keys).Errors).ToString();

        Assert.StartsWith($"compose.yaml:{line}:", error, StringComparison.Ordinal);
        Assert.Contains(words, error, StringComparison.Ordinal);
    }

    private static ComposeResult Load(string mount, string keys) => ComposeFiles.Of(("compose.yaml", $$"""
        services:
          web:
            image: web
            volumes: [{{mount}}]
        volumes:
          files: { {{keys}} }
        """)).Load();
}
