using Orchestrator.BuildContexts;
using Orchestrator.Dockerfiles.Ignoring;
using Orchestrator.Dockerfiles.Matching;

namespace Orchestrator.Cli.Building;

/// <summary>A build context with its Dockerfile.</summary>
/// <param name="IgnoreFile">The text of `.dockerignore`; null for none.</param>
/// <param name="Read">Lists the files that the ignore rules do not exclude.</param>
/// <param name="Close">Removes temporary files.</param>
internal sealed record OpenedContext(
    DockerfileSource? Dockerfile, string? IgnoreFile, Func<IgnoreRules, ContextSource> Read, Action? Close = null)
    : IDisposable
{
    /// <summary>Lists only some of the files; null if all of them are at hand, as in an archive.</summary>
    public Func<IgnoreRules, WantedPaths, ContextSource>? ReadSome { get; init; }

    /// <summary>The rules of the ignore file beside the Dockerfile have priority over those of the context.</summary>
    /// <exception cref="RefusedException">A rule is malformed.</exception>
    public IgnoreRules Rules()
    {
        try
        {
            return Dockerfile?.Ignore is { } own ? IgnoreRules.Parse(own, Dockerfile.Name + ".dockerignore")
                : IgnoreFile is { } general ? IgnoreRules.Parse(general, ".dockerignore") : IgnoreRules.None;
        }
        catch (Dockerfiles.DockerfileException malformed)
        {
            throw new RefusedException(malformed.Message, ExitCode.Usage);
        }
    }

    /// <summary>Returns the context without some files, whatever its rules say.</summary>
    public OpenedContext Without(IReadOnlySet<string> paths) => this with
    {
        Read = rules => Read(rules).Without(paths),
        ReadSome = ReadSome is null ? null : (rules, wanted) => ReadSome(rules, wanted).Without(paths),
    };

    public void Dispose() => Close?.Invoke();
}
