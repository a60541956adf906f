using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Building;
using Orchestrator.Engine.Building.Caching;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Engine.Building;

/// <summary>Tests `--cache-from`, with which a build uses the layers of another image.</summary>
public sealed class CacheImageTests
{
    private static readonly ImageReference s_old = ImageReference.Parse("old:1");

    [Fact]
    public async Task An_image_with_keys_replaces_the_cache()
    {
        await using var lab = await BuilderLab.OpenAsync();
        const string steps = "ENV A=1\nCOPY x /\nRUN cat /x /proc/sys/kernel/random/uuid > /b\nWORKDIR /srv";
        var first = await lab.BuildAsync(
            steps, new TestCaller().With("x", "1"), r => r with { Names = [s_old], WritesCache = true });
        lab.Builder.Cache.Prune(new(TimeSpan.Zero));
        var caller = new TestCaller().With("x", "1");
        var again = await lab.BuildAsync(steps, caller, r => r with { CacheImages = [s_old], WritesCache = true });
        Assert.Equal(first.Digest, again.Digest);
        Assert.Equal("Done Cached Cached Cached Cached", string.Join(' ', caller.States));
        Assert.Empty(caller.Sent);
        lab.Builder.Cache.Prune(new(TimeSpan.Zero));
        var changed = new TestCaller().With("x", "2");
        await lab.BuildAsync(steps, changed, r => r with { CacheImages = [s_old] });
        Assert.Equal("Done Cached Done Done Cached", string.Join(' ', changed.States));
    }

    [Fact]
    public async Task An_unchanged_build_has_the_same_keys()
    {
        await using var lab = await BuilderLab.OpenAsync();
        const string file = "FROM busybox:1 AS made\nRUN echo a > /a\nFROM busybox:1\nCOPY --from=made /a /b";
        var first = await lab.BuildFileAsync(file, null, r => r with { WritesCache = true });
        var again = await lab.BuildFileAsync(file, null, r => r with { WritesCache = true });
        Assert.Equal(first.Digest, again.Digest);
    }

    [Fact]
    public async Task A_missing_image_is_only_a_warning()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var caller = new TestCaller();
        var missing = ImageReference.Parse("127.0.0.1:1/none:1");
        await lab.BuildAsync("RUN echo a > /a", caller, r => r with { CacheImages = [missing] });
        Assert.Contains("127.0.0.1:1/none:1", Assert.Single(caller.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void An_image_whose_layers_were_joined_is_no_cache()
    {
        var key = Digest.Of([3]);
        var config = new ImageConfig
        {
            Architecture = "amd64",
            Os = "linux",
            RootFs = new RootFs { DiffIds = [Digest.Of([1]), Digest.Of([2])] },
            History = [new() { CreatedBy = "COPY . /" }, new() { CreatedBy = "RUN make" }],
            StepKeys = ["", key.Hex],
        };
        Assert.Equal(1, CachedSteps.FindByKey(config, [key]));
        var joined = config with { RootFs = new RootFs { DiffIds = [Digest.Of([4])] } };
        Assert.Null(CachedSteps.FindByKey(joined, [key]));
    }

    [Fact]
    public void The_history_proves_a_run_after_equal_steps_and_layers()
    {
        var (one, two) = (Digest.Of([1]), Digest.Of([2]));
        HistoryEntry[] history =
        [
            new() { CreatedBy = "COPY . / # buildkit" },
            new() { CreatedBy = "ENV A=1", EmptyLayer = true },
            new() { CreatedBy = "RUN /bin/sh -c make # buildkit" },
        ];
        var config = new ImageConfig
        {
            Architecture = "amd64", Os = "linux", RootFs = new RootFs { DiffIds = [one, two] }, History = history,
        };
        var step = new RunStep(1, "RUN make", history[2].CreatedBy!)
        {
            Arguments = [], Environment = [], Proxies = [], User = "", WorkingDirectory = "/", Files = [], Mounts = [],
        };
        Assert.Equal(2, CachedSteps.FindByHistory(config, step, history[..2], [one]));
        Assert.Equal(1, CachedSteps.LayerOf(config, 2));
        Assert.Null(CachedSteps.FindByHistory(config, step, history[..2], [two]));
        Assert.Null(CachedSteps.FindByHistory(config, step, history[..1], [one]));
        HistoryEntry[] other = [history[0], new() { CreatedBy = "ENV A=2", EmptyLayer = true }];
        Assert.Null(CachedSteps.FindByHistory(config, step, other, [one]));
        var mounted = step with { Mounts = [new RunMount { Kind = RunMountKind.Bind, Target = "/x" }] };
        Assert.Null(CachedSteps.FindByHistory(config, mounted, history[..2], [one]));
        HistoryEntry[] untold = [new(), history[1]];
        Assert.Null(CachedSteps.FindByHistory(config with { History = [.. untold, history[2]] }, step, untold, [one]));
    }
}
