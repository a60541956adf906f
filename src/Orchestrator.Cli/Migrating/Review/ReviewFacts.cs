using Orchestrator.Cli.Migrating.Docker;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>All that the files of a stack are made from.</summary>
/// <param name="Nodes">The node for each machine, by the machine's name.</param>
/// <param name="Examine">Returns what a machine has at a path.</param>
/// <param name="IsInRegistry">Tells whether a machine finds an image with this digest in its registry.</param>
internal sealed record ReviewFacts(
    DockerSurvey Survey, IReadOnlyDictionary<string, NodeMatch> Nodes, Func<DockerMachine, string, HostPath> Examine,
    Func<DockerMachine, string, bool> IsInRegistry)
{
    public IReadOnlyList<DockerStack> Stacks { get; } = DockerStack.FindAll(Survey);

    public HostData Data => field ??= new HostData(this);

    /// <summary>Tells whether the user has a stack written, now or before.</summary>
    public Func<DockerStack, bool> IsChosen { get; init; } = _ => true;

    /// <inheritdoc cref="HostFiles.ListChanges"/>
    public required Func<DockerContainer, IReadOnlyList<ChangedPath>?> ListChanges { get; init; }

    /// <inheritdoc cref="HostFiles.ReadInside"/>
    public required Func<DockerContainer, string, HostPath> ReadInside { get; init; }

    /// <summary>Returns the reason why the cluster cannot pull an image, or null.</summary>
    public required Func<string, string?> FindPullObstacle { get; init; }
}
