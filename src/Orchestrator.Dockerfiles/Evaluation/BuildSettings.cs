using Orchestrator.Oci;

namespace Orchestrator.Dockerfiles.Evaluation;

/// <summary>The user's choices that decide which steps a build has.</summary>
public sealed record BuildSettings
{
    /// <summary>The values of `--build-arg`.</summary>
    public IReadOnlyDictionary<string, string> Arguments { get; init; } = new Dictionary<string, string>();

    /// <summary>The name or number of the wanted stage; empty for the last one.</summary>
    public string Target { get; init; } = "";

    /// <summary>The names of additional build contexts. A context replaces the stage or image with the same
    /// name.</summary>
    public IReadOnlyCollection<string> Contexts { get; init; } = [];

    public Platform TargetPlatform { get; init; } = Platform.Current;

    public Platform BuildPlatform { get; init; } = Platform.Current;

    /// <summary>Returns the context that replaces a stage or an image under any spelling of its name, or null.
    /// </summary>
    internal string? FindContext(string name) => Contexts.Contains(name) ? name
        : name == "scratch" ? null
        : Contexts.FirstOrDefault(context => ImageReference.Complete(context) == ImageReference.Complete(name));
}
