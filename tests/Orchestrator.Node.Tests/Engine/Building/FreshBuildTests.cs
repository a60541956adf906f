using CsCheck;
using Orchestrator.Engine;
using Xunit;

namespace Orchestrator.Tests.Engine.Building;

/// <summary>A build with the cache has the same files as a build without it.</summary>
[AfterGate]
public sealed class FreshBuildTests
{
    private const string Cache = "--mount=type=cache,target=/c";
    private const string Compile = $"RUN --mount=type=bind,source=src,target=/src {Cache} cp /src /c/app";
    private const string Unique = "RUN cat /proc/sys/kernel/random/uuid >/unique";

    // Each step that reads the cache mount has one before it that fills it. Otherwise it would depend on other builds.
    private static readonly string[] s_steps =
    [
        $"{Compile}\nRUN {Cache} cp /c/app /app", $"{Compile}\nRUN {Cache} cat /c/app >>/all",
        $"RUN {Cache} echo $V >/c/app\nRUN {Cache} cp /c/app /app", "RUN --mount=target=/in grep -q 1 /in/src",
        "COPY src /src", "COPY tree /srv/", "COPY --chown=web src /srv/sub/", "COPY --link tree /srv",
        "COPY --from=other /made /srv/", "RUN mkdir -p /srv/sub && chmod 700 /srv/sub", "RUN mkdir -p /srv/file",
        "RUN rm -rf /srv && ln -s tmp /srv", "RUN echo $V >>/all", "RUN true", "ENV V=env", "ARG V=later",
        "WORKDIR /srv", "ADD src /srv/in",
    ];

    private static readonly Gen<(int Kind, int Place, int Value)[]> s_edits =
        Gen.Select(Gen.Int[0, 5], Gen.Int[0, 3], Gen.Int[0, s_steps.Length - 1]).Array[8];

    [Fact]
    public async Task After_random_edits_builds_with_and_without_the_cache_agree()
    {
        await using var cached = await BuilderLab.OpenAsync();
        await using var fresh = await BuilderLab.OpenAsync();
        var count = Environment.GetEnvironmentVariable("ORC_SEARCH") == "1" ? 40 : 3;
        await s_edits.Seeded().SampleAsync(async edits =>
        {
            string[] steps = [s_steps[0], "", "", ""];
            var (source, argument) = (1, 1);
            foreach (var (kind, place, value) in edits)
            {
                if (kind < 3)
                    steps[place] = s_steps[value];
                (source, argument) = (kind is 3 or 4 ? 1 - source : source, kind == 5 ? 1 - argument : argument);
                Assert.Equal(
                    await DescribeAsync(fresh, steps, source, argument, ignoresCache: true),
                    await DescribeAsync(cached, steps, source, argument, ignoresCache: false));
            }
        }, iter: count, threads: 1);
    }

    [Fact]
    public async Task A_step_without_a_layer_counts_for_later_steps_and_stages()
    {
        await using var lab = await BuilderLab.OpenAsync();
        async Task<string> BuildAsync(int number) => BuilderLab.Read(
            await lab.BuildFileAsync($"FROM busybox:1 AS a\nRUN echo {number}\nFROM a\n{Unique}"), "/unique");

        var (first, second) = (await BuildAsync(1), await BuildAsync(2));

        Assert.NotEqual(first, second);
        Assert.Equal(first, await BuildAsync(1));
    }

    [Fact]
    public async Task A_cache_mount_is_filled_again_if_another_build_has_written_it()
    {
        await using var lab = await BuilderLab.OpenAsync();
        async Task<string> BuildAsync(string source, string name) => BuilderLab.Read(
            await lab.BuildAsync($"{Compile}\nRUN {Cache} cp /c/app /{name}", new TestCaller().With("src", source)),
            name);

        await BuildAsync("old", "a");

        Assert.Equal("new", await BuildAsync("new", "a"));
        Assert.Equal("old", await BuildAsync("old", "b"));
        lab.Builder.Cache.Prune(new(TimeSpan.Zero) { OnlyMounts = true });
        Assert.Equal("old", await BuildAsync("old", "d"));
    }

    [Fact]
    public async Task A_cache_mount_begins_empty_without_the_cache_and_for_another_owner()
    {
        await using var lab = await BuilderLab.OpenAsync();
        const string steps = $"RUN {Cache} echo 1 >>/c/list\nRUN {Cache} echo 2 >>/c/list && cp /c/list /";
        await lab.BuildAsync(steps);

        var again = await lab.BuildAsync(steps, null, request => request with { IgnoresCache = true });
        var other = await lab.BuildAsync($"USER web\nRUN {Cache},uid=123 touch /c/own && ls /c >/tmp/list");

        Assert.Equal(("1\n2\n", "own\n"), (BuilderLab.Read(again, "/list"), BuilderLab.Read(other, "/tmp/list")));
    }

    [Fact]
    public async Task Results_of_an_earlier_release_are_deleted()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var image = await lab.BuildAsync(Unique);
        lab.Images.Remove(image.Digest);
        var steps = Path.Combine(lab.BuildDirectory, "steps");
        await Wait.UntilAsync(() => Task.FromResult(Directory.GetFiles(steps).Length == 1));
        var result = Directory.GetFiles(steps)[0];

        await lab.RestartAsync(() => File.WriteAllText(
            result, File.ReadAllText(result).Replace("ersion", "", StringComparison.Ordinal)));

        Assert.Empty(Directory.GetFiles(steps));
        Assert.False(Directory.Exists(image.LayerDirectories[0]));
    }

    private static async Task<string> DescribeAsync(
        BuilderLab lab, string[] steps, int source, int argument, bool ignoresCache)
    {
        var text = $"FROM busybox:1 AS other\nARG V\nRUN echo $V >/made\nFROM busybox:1\nARG V\n"
            + string.Join('\n', steps);
        var context = new TestCaller().With("src", $"{source}").WithDirectory("tree").With("tree/file", $"{source}");
        var arguments = new Dictionary<string, string> { ["V"] = $"{argument}" };
        try
        {
            return string.Join('\n', lab.Describe(await lab.BuildFileAsync(
                text, context, request => request with { IgnoresCache = ignoresCache, Arguments = arguments })));
        }
        catch (BuildException e)
        {
            return e.Message;
        }
    }
}
