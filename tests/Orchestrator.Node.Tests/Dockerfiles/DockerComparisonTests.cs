using System.Text.Json;
using Orchestrator.Oci;
using Orchestrator.Tests.Engine.Building;
using Xunit;

namespace Orchestrator.Tests.Dockerfiles;

/// <summary>Builds the cases with Debian's Docker Engine, too, and compares the configs and the files of all layers.
/// That engine is of 2021, and does not know the later instructions.</summary>
[Slow(Part.Peers)]
public sealed class DockerComparisonTests
{
    /// <summary>Cases that Docker's old builder builds in another way than its present one, with the reason.</summary>
    private static readonly Dictionary<string, string> s_other = new()
    {
        ["arg-inherited-by-child-stage"] = "it forgets the arguments of the base stage",
        ["arg-predefined-platform"] = "it has no variables for platforms",
        ["dockerignore-of-dockerfile"] = "it reads only .dockerignore",
    };

    [Fact]
    public async Task Docker_makes_the_same_images()
    {
        await using var lab = await BuilderLab.OpenAsync();
        await using var docker = await DockerEngine.StartAsync();
        await docker.RunAsync(
            "import", "--change", "CMD [\"/bin/sh\"]", "--change", $"ENV {DockerfileCase.Base.Env![0]}", lab.BaseTar,
            "base");
        await lab.MakeCaseBaseAsync();
        var (differences, compared) = (new List<string>(), 0);
        foreach (var @case in DockerfileCase.All.Except(s_other.Keys).Select(n => new DockerfileCase(n)))
        {
            if (!await TryBuildAsync(docker, @case))
                continue;
            compared++;
            if (await CompareAsync(lab, docker, @case) is { } difference)
                differences.Add($"{@case.Name}: {difference}");
        }
        Assert.Empty(differences);
        Assert.True(compared > 60, $"Docker built only {compared} cases");
    }

    private static async Task<bool> TryBuildAsync(DockerEngine docker, DockerfileCase @case)
    {
        var context = Directory.CreateTempSubdirectory("orc-context-").FullName;
        try
        {
            if (Directory.Exists(@case.Context))
                foreach (var file in Directory.EnumerateFiles(@case.Context, "*", SearchOption.AllDirectories))
                {
                    var copy = Path.Combine(context, Path.GetRelativePath(@case.Context, file));
                    Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
                    File.Copy(file, copy);
                    File.SetUnixFileMode(copy, (UnixFileMode)0x1A4);
                }
            var options = @case.Options.SelectMany(o => o.Split(' ', 2));
            string[] build = ["build", "--network", "none", "-t", "built", "-f", @case.DockerfilePath, .. options];
            return (await docker.TryRunAsync([.. build, context])).Code == 0;
        }
        finally
        {
            Directory.Delete(context, recursive: true);
        }
    }

    private static async Task<string?> CompareAsync(BuilderLab lab, DockerEngine docker, DockerfileCase @case)
    {
        var (config, layers) = await docker.ReadAsync("built");
        var image = await lab.BuildFileAsync(@case.Text, CaseContext.Read(@case), r => r with
        {
            Arguments = @case.Settings.Arguments,
            Target = @case.Settings.Target,
        });
        var expected = string.Join('\n', layers.SelectMany(l => l).Append(Show(config.Execution!)));
        var files = image.LayerDirectories.Reverse().SelectMany(BuilderLab.FilesOf);
        var actual = string.Join('\n', files.Append(Show(image.Config.Execution!)));
        return expected == actual ? null : $"Docker has\n{expected}\nbut found\n{actual}";
    }

    // Docker writes empty values, which mean the same as none.
    private static string Show(ExecutionParameters config) => JsonSerializer.Serialize(config with
    {
        User = NullIfEmpty(config.User),
        WorkingDir = NullIfEmpty(config.WorkingDir),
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
