namespace Orchestrator.Compose;

/// <summary>The source of a bind mount whose files are sent from the user's machine.</summary>
/// <param name="Source">The path on the nodes.</param>
/// <param name="Local">The path on the user's machine.</param>
/// <param name="Project">The directory that links must not leave. It contains the compose file and the path.</param>
/// <param name="Place">The file, line and field of the mount.</param>
public sealed record ProjectPath(string Source, string Local, string Project, string Place)
{
    /// <summary>For a Git source: the path in the repository without links, as in RepositoryPlaces.</summary>
    public string? InRepository { get; init; }

    /// <summary>For a read-only copy: the path at which another stack of its repository would write.</summary>
    public string? SharedPlace { get; init; }
}
