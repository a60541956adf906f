using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Oci;

namespace Orchestrator.Tests.Dockerfiles;

/// <summary>A directory in Cases/. It has a Dockerfile, and the expected config and steps. There may be files of the
/// context and options of `orc build`, too. The images begin from the image `base`.</summary>
public sealed record DockerfileCase(string Name)
{
    public static IEnumerable<string> All =>
        Directory.GetDirectories(Root).Select(d => Path.GetFileName(d)!).Order(StringComparer.Ordinal);

    /// <summary>The config of the image `base`.</summary>
    public static ExecutionParameters Base { get; } = new()
    {
        Env = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"],
        Cmd = ["/bin/sh"],
    };

    public string Context => Path.Combine(Root, Name, "context");

    public string DockerfilePath => PathOf("Dockerfile");

    public string Text => File.ReadAllText(DockerfilePath);

    public string ConfigFile => PathOf("config.json");

    public string StepsFile => PathOf("steps.txt");

    /// <summary>The files of the new layers.</summary>
    public string FilesFile => PathOf("files.txt");

    /// <summary>The options of `orc build`, such as "--build-arg A=1".</summary>
    public IReadOnlyList<string> Options => File.Exists(PathOf("options")) ? File.ReadAllLines(PathOf("options")) : [];

    public BuildSettings Settings => new()
    {
        Arguments = Values("--build-arg").Select(a => a.Split('=', 2)).ToDictionary(a => a[0], a => a[1]),
        Target = Values("--target").SingleOrDefault("")!,
        BuildPlatform = new Platform("linux", "amd64"),
        TargetPlatform = new Platform("linux", "amd64"),
    };

    private static string Root => Path.Combine(SourceTree.Root, "tests/Orchestrator.Images.Tests/Dockerfiles/Cases");

    private string PathOf(string file) => Path.Combine(Root, Name, file);

    private IEnumerable<string> Values(string option) =>
        Options.Where(o => o.StartsWith(option + " ", StringComparison.Ordinal)).Select(o => o[(option.Length + 1)..]);
}
