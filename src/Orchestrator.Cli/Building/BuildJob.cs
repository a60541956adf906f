using Orchestrator.BuildContexts;
using Orchestrator.Model;

namespace Orchestrator.Cli.Building;

/// <summary>The input of one build.</summary>
/// <param name="Contexts">The files of each build context by its name. The main context has an empty name.</param>
/// <param name="SshSockets">The sockets of the user's SSH agents by id.</param>
internal sealed record BuildJob(
    DockerfileSource Dockerfile, BuildOptions Options, IReadOnlyDictionary<string, ContextSource> Contexts,
    IReadOnlyDictionary<string, string> SshSockets)
{
    /// <summary>The contexts that are read on request, and are not among <see cref="Contexts"/>.</summary>
    public IReadOnlyDictionary<string, ListedContext> Listed { get; init; } = new Dictionary<string, ListedContext>();
}
