namespace Orchestrator.Keeping;

/// <summary>Annotations in config.json that make the keeper restore a container instead of starting it anew.</summary>
public static class RestoreAnnotations
{
    /// <summary>The directory that <c>orc-runtime save</c> has filled.</summary>
    public const string Checkpoint = "io.orchestrator.restore.checkpoint";

    /// <summary>The PATH with criu and tar. The keeper has no environment of its own.</summary>
    public const string SearchPath = "io.orchestrator.restore.path";
}
