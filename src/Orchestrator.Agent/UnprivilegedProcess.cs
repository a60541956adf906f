namespace Orchestrator.Agent;

/// <summary>The settings of a process that an agent starts without privileges.</summary>
/// <param name="Name">The command of orcd that the process runs, which is also the name of its cgroup.</param>
/// <param name="User">The user id. It must be one that distributions do not assign. It must also be below 65,536,
/// because the agent may run in a container whose user namespace has no higher ids.</param>
/// <param name="MemoryBytes">The memory limit.</param>
internal sealed record UnprivilegedProcess(string Name, uint User, long MemoryBytes)
{
    /// <summary>If true, the process may open ports below 1024.</summary>
    public bool OpensPorts { get; init; }
}
