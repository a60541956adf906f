using System.Formats.Tar;
using System.Text;
using Orchestrator.Cli.Building;
using Orchestrator.Dockerfiles.Ignoring;
using Orchestrator.Dockerfiles.Matching;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli.Building;

public sealed class BuildCommandTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-build-").FullName;

    public BuildCommandTests() => Write("Dockerfile", "FROM base\nRUN make\nCOPY . /app\n");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("web", "[web 2/3] RUN make")]
    [InlineData("0", "[stage-0 2/3] RUN make")]
    [InlineData("", "[2/3] RUN make")]
    public void A_step_is_named_by_its_stage(string stage, string name) => Assert.Equal(
        name, BuildText.Name(new BuildStepReport { Stage = stage, Number = 2, Count = 3, Text = "RUN  make" }));

    [Fact]
    public async Task Only_files_that_are_not_ignored_are_sent()
    {
        Write("src/a", "a");
        Write("src/b.log", "b");
        Write("same", "a");
        Write("empty", "");
        Write("secret", "s");
        Write(".dockerignore", "secret\n**/*.log\n");
        File.CreateSymbolicLink(Path.Combine(_directory, "link"), "/etc/passwd");
        await using var builder = await FakeBuilder.StartAsync();
        var (exitCode, output, error) = await builder.OrcAsync(["build", "-t", "app:1", _directory]);
        Assert.Equal((0, "built sha256:12 as app:1\n"), (exitCode, output));
        Assert.Contains("#1 [web 2/3] RUN make\n#1 one\n#1 two\n#1 DONE 1.2s\n", error, StringComparison.Ordinal);
        Assert.Equal(
            [".dockerignore", "Dockerfile", "empty", "link", "same", "src", "src/a"],
            builder.Files.Keys.Order(StringComparer.Ordinal));
        Assert.Equal(
            ("a", "", "-> /etc/passwd"), (builder.Files["src/a"], builder.Files["empty"], builder.Files["link"]));
    }

    [Fact]
    public async Task The_ignore_file_of_the_dockerfile_has_priority()
    {
        Write("other.Dockerfile", "FROM base\n");
        Write(".dockerignore", "a\n");
        Write("other.Dockerfile.dockerignore", "b\n");
        Write("a", "");
        Write("b", "");
        await using var builder = await FakeBuilder.StartAsync();
        await builder.OrcAsync(["build", "-f", Path.Combine(_directory, "other.Dockerfile"), _directory]);
        Assert.Contains("a", builder.Files.Keys);
        Assert.DoesNotContain("b", builder.Files.Keys);
        Assert.Equal("other.Dockerfile", builder.Options.DockerfileName);
    }

    [Fact]
    public async Task All_options_reach_the_builder()
    {
        Write("token", "hidden");
        await using var builder = await FakeBuilder.StartAsync();
        var (exitCode, output, error) = await builder.OrcAsync(
        [
            "build", "-q", "--build-arg", "A=1", "--label", "b=2", "--secret", $"id=t,src={_directory}/token",
            "--no-cache", "--pull",
            "--add-host", "db:10.0.0.1", "--network", "none", "--shm-size", "64m", "-m", "1g", "--platform",
            "linux/amd64",
            "--cache-from", "type=registry,ref=old", "--cache-to", "type=inline", "--timeout", "3h",
            "--build-context", "more=docker-image://first",
            "--build-context", "more=docker-image://other", "--iidfile", $"{_directory}/id", _directory,
        ]);
        Assert.Equal((0, "sha256:12\n", "warning: no ARG declares the build argument A\n"), (exitCode, output, error));
        var options = builder.Options;
        Assert.Equal(
            ("1", "2", "hidden"), (options.BuildArgs["A"], options.Labels["b"], options.Secrets["t"].ToStringUtf8()));
        Assert.Equal((true, true, "none", 64L << 20, 1L << 30),
            (options.NoCache, options.Pull, options.Network, options.ShmBytes, options.MemoryBytes));
        Assert.Equal(("db=10.0.0.1", "linux/amd64", "old", "other"),
            (options.ExtraHosts.Single(), options.Platforms.Single(), options.CacheFrom.Single(),
                options.Contexts["more"]));
        Assert.Equal((true, 10_800_000L), (options.InlineCache, options.StepTimeoutMs));
        Assert.Equal("sha256:12", File.ReadAllText($"{_directory}/id"));
    }

    [Fact]
    public async Task A_push_needs_a_name()
    {
        await using var builder = await FakeBuilder.StartAsync();
        var (exitCode, _, error) = await builder.OrcAsync(["build", "--push", _directory]);
        Assert.Equal(2, exitCode);
        Assert.Contains("add -t REGISTRY/REPOSITORY:TAG", error, StringComparison.Ordinal);
        Assert.Empty(builder.Files);
    }

    [Theory]
    [InlineData("xz", ".xz")]
    [InlineData("bzip2", ".bz2")]
    [InlineData("gzip", ".gz")]
    [InlineData("zstd", ".zst")]
    public async Task A_tar_on_standard_input_may_be_compressed(string program, string extension)
    {
        Write("dir/a", "a");
        var path = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        await TarFile.CreateFromDirectoryAsync(_directory, path, false, TestContext.Current.CancellationToken);
        using (var compress = System.Diagnostics.Process.Start(program, path))
            await compress.WaitForExitAsync(TestContext.Current.CancellationToken);
        var packed = path + extension;
        await using var builder = await FakeBuilder.StartAsync();
        var (exitCode, _, error) = await builder.OrcAsync(["build", "-"], File.ReadAllBytes(packed));
        File.Delete(packed);
        File.Delete(path);
        Assert.Equal((0, ""), (exitCode, exitCode == 0 ? "" : error));
        Assert.Equal("a", builder.Files["dir/a"]);
    }

    [Fact]
    public async Task An_error_does_not_show_the_value_of_a_build_argument()
    {
        await using var builder = await FakeBuilder.StartAsync();
        var (exitCode, _, error) = await builder.OrcAsync(["build", "--build-arg", "MY PROXY=hidden", _directory]);
        Assert.Equal((2, "orc: --build-arg MY PROXY=...: expected NAME=VALUE or NAME\n"), (exitCode, error));
    }

    [Fact]
    public async Task A_failed_step_shows_its_output_and_its_place()
    {
        await using var builder = await FakeBuilder.StartAsync("RUN make ended with exit code 2");
        var (exitCode, output, error) = await builder.OrcAsync(["build", _directory]);
        Assert.Equal((1, ""), (exitCode, output));
        Assert.EndsWith("""
            ------
             > [web 2/3] RUN make:
            one
            two
            ------
            Dockerfile:2
             1 |     FROM base
             2 | >>> RUN make
             3 |     COPY . /app
            ------
            orc: RUN make ended with exit code 2

            """, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("FORM base", "Dockerfile:1: unknown instruction \"FORM\"")]
    [InlineData("FROM base\nCOPY --from=9 a b", "Dockerfile:2: the stage 9 does not exist")]
    public async Task An_error_in_the_dockerfile_appears_before_the_build(string text, string message)
    {
        Write("Dockerfile", text);
        await using var builder = await FakeBuilder.StartAsync();
        var (exitCode, _, error) = await builder.OrcAsync(["build", _directory]);
        Assert.Equal(2, exitCode);
        Assert.StartsWith($"orc: {message}", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Standard_input_can_be_a_dockerfile_or_a_tar()
    {
        await using var builder = await FakeBuilder.StartAsync();
        Assert.Equal(0, (await builder.OrcAsync(["build", "-"], Encoding.UTF8.GetBytes("FROM scratch\n"))).ExitCode);
        Assert.Equal(("FROM scratch\n", 0), (builder.Options.Dockerfile, builder.Files.Count));
        Write("dir/a", "a");
        using var tar = new MemoryStream();
        await TarFile.CreateFromDirectoryAsync(
            _directory, tar, includeBaseDirectory: false, TestContext.Current.CancellationToken);
        Assert.Equal(0, (await builder.OrcAsync(["build", "-"], tar.ToArray())).ExitCode);
        Assert.Equal(["Dockerfile", "dir", "dir/a"], builder.Files.Keys.Order(StringComparer.Ordinal));
        Assert.Equal("a", builder.Files["dir/a"]);
    }

    [Fact]
    public void A_second_build_does_not_read_the_files_again()
    {
        for (var i = 0; i < 200; i++)
            Write($"f{i}", $"{i}");
        var cache = Path.Combine(_directory, ".cache");
        DigestCache Open() => DigestCache.Open(cache, _directory, new LaterTime());
        var source = DirectoryContext.Read(_directory, IgnoreRules.None, WantedPaths.All, Open());
        Assert.Equal(201, source.Files.Count);
        Assert.NotEmpty(Directory.GetFiles(cache, "*", SearchOption.AllDirectories));
        Write("f7", "x");
        var again = DirectoryContext.Read(_directory, IgnoreRules.Of([".cache"]), WantedPaths.All, Open());
        Assert.Equal(["f7"], again.Files.Where(f => !source.Files.Any(s => s.Path == f.Path && s.Digest == f.Digest))
            .Select(f => f.Path.ToStringUtf8()));
    }

    [Fact]
    public async Task The_services_of_a_compose_file_are_built()
    {
        Write("compose.yaml", """
            name: shop
            services:
              web: { build: { context: ., args: { A: 1 }, target: x } }
              db: { image: postgres }
              own: { image: own:3, build: . }
            """);
        Write("Dockerfile", "FROM base AS x\nARG A\n");
        await using var builder = await FakeBuilder.StartAsync();
        var (exitCode, output, error) =
            await builder.OrcAsync(["compose", "build", "-f", $"{_directory}/compose.yaml"]);
        Assert.True(exitCode == 0, error);
        Assert.Equal("web: built shop-web@sha256:12\nown: built own:3@sha256:12\n", output);
        Assert.Equal("own:3", builder.Options.Tags.Single());
        // The service web has no image name in the file, so nothing is pushed. A push would fail, because the fake
        // builder does not support it.
        (exitCode, _, error) =
            await builder.OrcAsync(["compose", "build", "web", "--push", "-f", $"{_directory}/compose.yaml"]);
        Assert.True(exitCode == 0, error);
    }

    private void Write(string path, string text)
    {
        var file = Path.Combine(_directory, path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
    }

    /// <summary>Digests are kept only for files that have not changed for some seconds.</summary>
    private sealed class LaterTime : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddHours(1);
    }
}
