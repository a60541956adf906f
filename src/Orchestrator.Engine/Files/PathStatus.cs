using Orchestrator.Linux;

namespace Orchestrator.Engine.Files;

/// <summary>Describes a file of a container. Only a symbolic link has a target, which is an absolute path.</summary>
public sealed record PathStatus(FileStatus Status, string LinkTarget, bool LeadsToDirectory);
