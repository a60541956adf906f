namespace Orchestrator.Engine.Containers;

/// <summary>The way in which an isolated container gets the owners of a bind mount's files.</summary>
public enum BindOwners
{
    /// <summary>The mount maps the ids, so the files keep their plain owners. Linux 6.1 cannot map a tmpfs.</summary>
    Mapped,

    /// <summary>The files were just made for this container alone, so the engine changes their owners.</summary>
    Changed,

    /// <summary>The container sees the files as those of nobody, and has only the rights of all users.</summary>
    Foreign,
}
