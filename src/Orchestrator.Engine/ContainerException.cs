namespace Orchestrator.Engine;

/// <summary>Thrown when a container cannot be created, started or changed as requested. The message names the
/// reason.</summary>
public sealed class ContainerException(string message, Exception? inner = null) : Exception(message, inner)
{
    public RefusalReason? Reason { get; private init; }

    public ContainerException Because(RefusalCause cause, string subject = "") =>
        new(Message, InnerException) { Reason = new(cause, subject) };
}
