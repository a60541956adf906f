namespace Orchestrator.Keeping;

/// <summary>A file in memory with variables that config.json must not have, because a bundle is on a disk. Each entry
/// is NAME=VALUE, and ends with a NUL byte.</summary>
public static class SecretVariableFile
{
    /// <summary>Its value is the path of the file.</summary>
    public const string Annotation = "io.orchestrator.secret-variables";
}
