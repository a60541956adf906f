namespace Orchestrator.Model.ProjectFiles;

/// <summary>The kind of a path on the machine of the client.</summary>
public enum LocalKind
{
    Missing,
    File,
    Directory,
}
