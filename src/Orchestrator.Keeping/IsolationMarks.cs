namespace Orchestrator.Keeping;

/// <summary>The names by which config.json asks for isolation.</summary>
public static class IsolationMarks
{
    /// <summary>This annotation has the machine's id for root in the joined user namespace. The runtime then maps the
    /// owners of the overlay's files.</summary>
    public const string FirstId = "io.orchestrator.first-id";

    /// <summary>This type in linux.namespaces asks for gVisor, and its path names runsc. It is no annotation, because a
    /// runtime that does not know it must refuse both the start and each exec.</summary>
    public const string Sandbox = "gvisor";

    /// <summary>The path of a sandbox's files for the process that the keeper supervises.</summary>
    public const string SandboxRoot = "/rootfs";
}
