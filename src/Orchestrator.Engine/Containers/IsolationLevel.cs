namespace Orchestrator.Engine.Containers;

/// <summary>The strength of the wall between a container and the machine. Each level includes the lower ones.</summary>
public enum IsolationLevel
{
    None,

    /// <summary>The container has a user namespace with its own range of ids.</summary>
    User,

    /// <summary>The container runs on gVisor's kernel.</summary>
    Sandbox,
}
