using Orchestrator.Compose.Yaml;
using Orchestrator.Model;

namespace Orchestrator.Compose.Loading;

/// <summary>The result of loading compose files. <see cref="Spec"/> is null if and only if there are errors.</summary>
public sealed record ComposeResult(StackSpec? Spec, IReadOnlyList<Diagnostic> Errors, IReadOnlyList<Diagnostic> Warnings)
{
    /// <summary>The images that the services build.</summary>
    public IReadOnlyList<ServiceBuild> Builds { get; init; } = [];

    /// <summary>The sources of bind mounts whose files are sent from this machine.</summary>
    public IReadOnlyList<ProjectPath> ProjectPaths { get; init; } = [];

    /// <summary>The services with `pull_policy: always`. They use the image of the registry, even if somebody made an
    /// image with the same name on a node.</summary>
    public IReadOnlyList<string> FromRegistry { get; init; } = [];

    /// <summary>The jobs that no user may start.</summary>
    public IReadOnlyList<string> OnlyScheduled { get; init; } = [];

    /// <summary>True if the file has <c>x-orc-keep</c> at its top level, as an exported one has.</summary>
    public bool KeepsStored { get; init; }

    /// <summary>The variables and files that the project lacks. They are also listed if there are errors.</summary>
    public IReadOnlyList<MissingInput> Missing { get; init; } = [];

    /// <summary>The facts that the cluster needs beside the spec.</summary>
    public ProjectFacts Facts { get; init; } = new ProjectFacts();

    /// <summary>The value of <c>name</c> in the files, with its variables as they are written.</summary>
    internal string? WrittenName { get; init; }

    /// <summary>The directory of the compose file, in the form that it would have on the nodes.</summary>
    public string Directory { get; init; } = "";

    /// <summary>The directory of the compose file on the machine that has read it.</summary>
    public string LocalDirectory { get; init; } = "";

    /// <summary>The paths in the spec that begin at <see cref="Directory"/>.</summary>
    public IReadOnlySet<string> RelativePaths { get; init; } = new HashSet<string>();

    /// <summary>The merged files; null if there are errors.</summary>
    public ComposeDocument? Document { get; init; }

    internal LoadNotes Notes { get; init; } = new LoadNotes();
}
