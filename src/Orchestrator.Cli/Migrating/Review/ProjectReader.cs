using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>Loads the files of a Compose project from its Docker host.</summary>
internal sealed class ProjectReader(DockerStack stack, ReviewFacts facts)
{
    private readonly DockerContainer _newest =
        stack.Containers.MaxBy(each => each.Json["Created"].Text, StringComparer.Ordinal)!;

    public string Directory => _newest.Label($"{DockerStack.ProjectLabel}.working_dir");

    public string[] ComposeFiles => List("config_files");

    public string[] VariableFiles => List("environment_file");

    /// <summary>True if the containers tell where the files are.</summary>
    public bool IsNamed => DataPaths.IsPath(Directory) && ComposeFiles.Length > 0;

    /// <summary>The files that have been read. Only those outside of the directory have absolute paths.</summary>
    public Dictionary<string, StackFile> Files { get; } = [];

    public ComposeResult Load(string[] profiles, Dictionary<string, string> variables) =>
        ComposeLoader.Load(new ComposeRequest(LinuxPaths.Here.ToLoader(Directory), Open, variables)
        {
            Files = ComposeFiles, EnvFiles = VariableFiles, Profiles = profiles, StackName = stack.Prefix,
        });

    /// <summary>Loads the project with a made-up value for each variable that came from a shell. The result tells only
    /// what the project consists of.</summary>
    public StackSpec? LoadOutline()
    {
        var variables = new Dictionary<string, string>();
        while (IsNamed)
        {
            var (loaded, known) = (Load(["*"], variables), variables.Count);
            foreach (var missing in loaded.Missing)
                variables.TryAdd(missing.Name, $"{variables.Count + 1}");
            if (loaded.Spec is not null || variables.Count == known)
                return loaded.Spec;
        }
        return null;
    }

    private string[] List(string label) =>
    [
        .. _newest.Label($"{DockerStack.ProjectLabel}.{label}").Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(path => LinuxPaths.Resolve(path, Directory)),
    ];

    private MemoryStream? Open(string path)
    {
        var whole = LinuxPaths.Here.FromLoader(path, Directory);
        if (facts.Examine(_newest.Machine, whole) is not { Content: { } content } file)
            return null;
        Files[LinuxPaths.Relative(whole, Directory)] = new StackFile(content, file.Mode);
        return new MemoryStream(content);
    }
}
