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

    /// <summary>True if the file has <c>x-orc-keep</c> at its top level, as an exported one has.</summary>
    public bool KeepsStored { get; init; }

    /// <summary>The merged files; null if there are errors.</summary>
    public ComposeDocument? Document { get; init; }
}
