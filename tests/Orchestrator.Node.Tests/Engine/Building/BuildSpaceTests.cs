using System.Diagnostics;
using System.Globalization;
using Orchestrator.Engine.Images;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Engine.Building;

/// <summary>Builds do not fill the disk, and prunes report what they free.</summary>
[AfterGate]
public sealed class BuildSpaceTests
{
    private const int Megabyte = 1 << 20;
    private const string Steps = "COPY bundle /\nRUN --mount=type=cache,target=/c cp /bundle /c/";

    [Fact]
    public async Task A_prune_reports_the_space_that_the_file_system_gains()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var image = await BuildAsync(lab, 1);
        var before = await MeasureAsync(lab);

        var ofImage = DiskSpace.FreedBy(() => lab.Images.Remove(image.Digest), lab.Images.PathsOf([image]));
        var cache = new DiskSpace().Add(lab.Builder.Cache.Paths);
        var (_, ofCache) = lab.Builder.Cache.Prune(new(TimeSpan.Zero));

        Assert.InRange(ofImage, 1, Megabyte / 10);
        Assert.InRange(ofCache, 3 * Megabyte, cache);
        Assert.InRange(before - await MeasureAsync(lab) - ofImage - ofCache, -Megabyte / 10, Megabyte / 10);
    }

    [Fact]
    public async Task On_a_full_disk_old_builds_go_but_named_and_needed_ones_stay()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var (needed, old) = (await BuildAsync(lab, 1), await BuildAsync(lab, 2));
        var (named, deployed) = (await BuildAsync(lab, 3, "own:1"), await BuildAsync(lab, 4, "app:4"));
        lab.Images.Release(deployed.Digest);
        var cache = lab.Builder.Cache;
        ImageCleaner At(double fullness) => new(
            lab.Images, () => [$"{needed.Digest}"], () => fullness, TimeProvider.System)
        {
            PruneBuilds = cache.RemoveUnused, ForgetBuild = cache.Forget, ShrinkBuilds = cache.Shrink,
        };

        Assert.Empty(At(0.5).Clean());
        Assert.Equal([old.Digest, deployed.Digest], At(0.9).Clean().Select(image => image.Digest));
        Assert.Equal([true, false, true, false], new[] { needed, old, named, deployed }.Select(i => !i.IsDamaged));
        Assert.Empty(Directory.GetDirectories(Path.Combine(lab.BuildDirectory, "caches")));
    }

    private static Task<StoredImage> BuildAsync(BuilderLab lab, int seed, string? name = null)
    {
        var bundle = new byte[Megabyte];
        new Random(seed).NextBytes(bundle);
        return lab.BuildAsync(Steps, new TestCaller().With("bundle", bundle), request => request with
        {
            Names = name is null ? [] : [ImageReference.Parse(name)],
        });
    }

    private static async Task<long> MeasureAsync(BuilderLab lab)
    {
        using var du = Process.Start(new ProcessStartInfo("du", ["-sB1", lab.Images.Content.Root])
        {
            RedirectStandardOutput = true,
        })!;
        return long.Parse((await du.StandardOutput.ReadToEndAsync()).Split('\t')[0], CultureInfo.InvariantCulture);
    }
}
