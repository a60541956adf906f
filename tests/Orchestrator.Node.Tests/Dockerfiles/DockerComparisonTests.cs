using System.Text.Json;
using CsCheck;
using Orchestrator.Engine;
using Orchestrator.Oci;
using Orchestrator.Tests.Engine.Building;
using Xunit;

namespace Orchestrator.Tests.Dockerfiles;

/// <summary>Builds with the BuildKit of Debian 13's Docker Engine, too, and compares the files and the configs. That
/// BuildKit has no `--parents`, `--exclude` and symbolic modes.</summary>
[Slow(Part.Peers)]
public sealed class DockerComparisonTests : IAsyncLifetime
{
    /// <summary>Cases that cannot be compared, with the reason.</summary>
    private static readonly Dictionary<string, string> s_other = new()
    {
        ["copy-owner-and-mode"] = "this BuildKit ignores a symbolic mode",
        ["dockerignore-of-dockerfile"] = "the ignore file of the case is not beside its Dockerfile",
    };

    // A RUN of BuildKit leaves these directories in an image that lacks them.
    private static readonly string[] s_mountPoints =
        ["dev Directory 755 0:0 ", "proc Directory 755 0:0 ", "sys Directory 755 0:0 "];

    private readonly string _context = Directory.CreateTempSubdirectory("orc-context-").FullName;
    private BuilderLab _lab = null!;
    private DockerEngine _docker = null!;
    private int _compared;

    public async ValueTask InitializeAsync()
    {
        (_lab, _docker) = (await BuilderLab.OpenAsync(), await DockerEngine.StartAsync());
        await _docker.RunAsync(
            "import", "--change", "CMD [\"/bin/sh\"]", "--change", $"ENV {DockerfileCase.Base.Env![0]}", _lab.BaseTar,
            "base");
        await _lab.MakeCaseBaseAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Directory.Delete(_context, recursive: true);
        await _docker.DisposeAsync();
        await _lab.DisposeAsync();
    }

    [Fact]
    public async Task Docker_makes_the_same_images()
    {
        var results = new List<string>();
        foreach (var @case in DockerfileCase.All.Except(s_other.Keys).Select(n => new DockerfileCase(n)))
            results.Add(await CompareAsync(@case) is { Length: > 0 } other ? $"{@case.Name}:\n{other}" : "");
        Check(results);
    }

    [Fact]
    public async Task Docker_copies_the_same_files_with_generated_instructions()
    {
        GeneratedCopies.WriteContext($"{_context}/files");
        var (results, random) = (new List<string>(), new PCG(1, 1));
        for (var i = 0; i < 200; i++)
        {
            var text = GeneratedCopies.Dockerfiles.Generate(random, null, out _);
            await File.WriteAllTextAsync($"{_context}/Dockerfile", text, TestContext.Current.CancellationToken);
            if (await _docker.ExportAsync("-f", $"{_context}/Dockerfile", $"{_context}/files") is { } expected)
                results.Add(await CompareAsync(text, expected) is { Length: > 0 } other
                    ? $"{text[text.IndexOf("DIR=dir", StringComparison.Ordinal)..]}:\n{other}" : "");
        }
        Check(results);
    }

    private void Check(List<string> results)
    {
        var differences = results.Where(result => result.Length > 0).ToList();
        Assert.True(differences.Count == 0, string.Join("\n\n", differences));
        Assert.True(_compared > 60, $"Docker built only {_compared} files");
        TestContext.Current.TestOutputHelper?.WriteLine($"{_compared} images are equal");
    }

    private async Task<string> CompareAsync(string text, Stream expected)
    {
        _compared++;
        try
        {
            var image = await _lab.BuildFileAsync(text, CaseContext.Read($"{_context}/files"));
            return Difference(BuilderLab.Describe(expected), _lab.Describe(image));
        }
        catch (BuildException e)
        {
            return e.Message;
        }
    }

    private async Task<string> CompareAsync(DockerfileCase @case)
    {
        string[] arguments =
            ["-f", @case.DockerfilePath, .. @case.Options.SelectMany(o => o.Split(' ', 2)), Copy(@case)];
        if (await _docker.ExportAsync(arguments) is not { } expected)
            return "";
        _compared++;
        var image = await _lab.BuildFileAsync(@case.Text, CaseContext.Read(@case), r => r with
        {
            Arguments = @case.Settings.Arguments,
            Target = @case.Settings.Target,
        });
        return Difference(
            [.. BuilderLab.Describe(expected), Show(await _docker.ReadConfigAsync(arguments))],
            [.. _lab.Describe(image), Show(image.Config.Execution!)]);
    }

    // The modes of the files in a clone depend on its umask.
    private string Copy(DockerfileCase @case)
    {
        var context = Directory.CreateDirectory(Path.Combine(_context, @case.Name)).FullName;
        if (Directory.Exists(@case.Context))
            foreach (var file in Directory.EnumerateFiles(@case.Context, "*", SearchOption.AllDirectories))
            {
                var copy = Path.Combine(context, Path.GetRelativePath(@case.Context, file));
                Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
                File.Copy(file, copy);
                File.SetUnixFileMode(copy, (UnixFileMode)0x1A4);
            }
        return context;
    }

    private static string Difference(IReadOnlyList<string> expected, IReadOnlyList<string> actual) => string.Join(
        '\n',
        [.. expected.Except(actual).Except(s_mountPoints).Select(line => $"Docker: {line}"),
            .. actual.Except(expected).Select(line => $"orc: {line}")]);

    // Docker writes empty values and the working directory "/", which mean the same as none.
    private static string Show(ExecutionParameters config) => JsonSerializer.Serialize(config with
    {
        User = NullIfEmpty(config.User),
        WorkingDir = config.WorkingDir == "/" ? null : NullIfEmpty(config.WorkingDir),
        Labels = Sort(config.Labels),
        ExposedPorts = Sort(config.ExposedPorts),
        Volumes = Sort(config.Volumes),
        OnBuild = config.OnBuild is { Count: > 0 } ? config.OnBuild : null,
        Entrypoint = config.Entrypoint is { Count: > 0 } ? config.Entrypoint : null,
        Cmd = config.Cmd is { Count: > 0 } ? config.Cmd : null,
    }, OciJson.Default.Options);

    private static Dictionary<string, T>? Sort<T>(Dictionary<string, T>? values) =>
        values is { Count: > 0 } ? values.OrderBy(v => v.Key, StringComparer.Ordinal).ToDictionary() : null;

    private static string? NullIfEmpty(string? value) => string.IsNullOrEmpty(value) ? null : value;
}
