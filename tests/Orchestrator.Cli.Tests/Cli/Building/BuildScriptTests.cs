using System.Text;
using Orchestrator.Cli.Building;
using Xunit;

namespace Orchestrator.Tests.Cli.Building;

/// <summary>Projects and scripts that were written for `docker build` work.</summary>
public sealed class BuildScriptTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("orc-build-").FullName;

    public BuildScriptTests() => Write("Dockerfile", "FROM base\n");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("main.py", "main.py")]
    [InlineData("*.py", "main.py")]
    [InlineData("./data/../src/", "src src/a.txt src/far")]
    [InlineData("near/a.*", "near src src/a.txt")]
    [InlineData("src/far", "data data/deep data/deep/b.txt src src/far")]
    [InlineData("**/b.txt", "data data/deep data/deep/b.txt near src src/far")]
    public async Task Only_files_that_a_source_can_reach_are_read(string source, string listed)
    {
        foreach (var file in (string[])["main.py", "src/a.txt", "data/deep/b.txt", "data/other"])
            Write(file, file);
        File.CreateSymbolicLink($"{_directory}/near", "src");
        File.CreateSymbolicLink($"{_directory}/src/far", "../data/deep");
        await using var builder = await FakeBuilder.StartAsync();
        builder.Sources = [source];

        Assert.Equal(0, (await builder.OrcAsync(["build", _directory])).ExitCode);

        Assert.Equal(listed, string.Join(' ', builder.Files.Keys.Order(StringComparer.Ordinal)));
    }

    [Fact]
    public async Task The_agent_gets_only_the_files_that_an_ignore_file_in_UTF_16_leaves()
    {
        Write(".env", "password");
        File.WriteAllText($"{_directory}/.dockerignore", ".*\r\n", Encoding.BigEndianUnicode);
        await using var builder = await FakeBuilder.StartAsync();

        Assert.Equal(0, (await builder.OrcAsync(["build", _directory])).ExitCode);

        Assert.Equal(["Dockerfile"], builder.Files.Keys);
    }

    [Theory]
    [InlineData("build --rm --force-rm=true --compress --target= --platform= --provenance false --sbom=false", "built")]
    [InlineData("buildx build --builder default --allow network.host -o type=docker,name=app:2", "as app:2")]
    [InlineData("image build --cpu-shares 2 --attest type=sbom,disabled=true -o json", "\"digest\"")]
    public async Task Options_that_ask_for_nothing_new_are_accepted(string command, string output)
    {
        await using var builder = await FakeBuilder.StartAsync();
        var result = await builder.OrcAsync([.. command.Split(' '), _directory]);
        Assert.True(result.ExitCode == 0, result.Error);
        Assert.Contains(output, result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--squash", "--squash has no effect")]
    [InlineData("--rm=false", "--rm=false has no effect")]
    [InlineData("--provenance=mode=max", "--provenance has no effect")]
    [InlineData("--ulimit=nofile=9", "--ulimit has no effect")]
    [InlineData("--cache-from=type=gha,token=hunter2", "--cache-from has no effect")]
    [InlineData("--cache-to=type=gha,token=hunter2", "--cache-to has no effect")]
    [InlineData("--output=type=image,compression=zstd", "compression=zstd has no effect")]
    public async Task An_option_without_effect_gives_one_warning(string option, string warning)
    {
        await using var builder = await FakeBuilder.StartAsync();

        var result = await builder.OrcAsync(["build", option, _directory]);

        Assert.True(result.ExitCode == 0, result.Error);
        Assert.Contains(warning, Assert.Single(result.Error.Split('\n'), line => line.Contains("no effect")));
        Assert.DoesNotContain("hunter2", result.Error);
    }

    [Theory]
    [InlineData("--check", "--check is not supported")]
    [InlineData("--call=outline", "--call=outline is not supported")]
    [InlineData("--output=type=image,push-by-digest=true", "push-by-digest=true is not supported")]
    [InlineData("--output=type=local", "needs dest")]
    [InlineData("--unheard=1", "'--unheard'")]
    public async Task Other_options_are_refused_by_name(string option, string error)
    {
        await using var builder = await FakeBuilder.StartAsync();
        var result = await builder.OrcAsync(["build", option, _directory]);
        Assert.Equal(2, result.ExitCode);
        Assert.Contains(error, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Quotes_keep_the_names_of_an_output_together() =>
        Assert.Equal(["a:1", "b:2"], BuildExport.Parse("type=image,\"name=a:1,b:2\",push=true").Names);

    [Fact]
    public async Task A_service_is_built_after_those_whose_images_its_Dockerfile_names()
    {
        Write("compose.yaml", """
            name: shop
            services:
              app: {build: {dockerfile_inline: "FROM scratch\nCOPY --from=shop-tools / /"}}
              tools: {build: {dockerfile_inline: "ARG B\nFROM $$B", args: {B: docker.io/library/common}}}
              zero: {image: "common:latest", build: .}
            """);
        await using var builder = await FakeBuilder.StartAsync();

        var result = await builder.OrcAsync(["compose", "build", "-f", $"{_directory}/compose.yaml"]);

        Assert.Equal(["zero", "tools", "app", ""], result.Output.Split('\n').Select(line => line.Split(':')[0]));
    }

    private void Write(string path, string text)
    {
        var file = Path.Combine(_directory, path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        File.WriteAllText(file, text);
    }
}
