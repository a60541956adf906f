using Orchestrator.Engine;

namespace Orchestrator.Local;

/// <summary>Thrown when a user's request to this machine is refused. The message is shown to the user.</summary>
internal sealed class LocalRefusal(LocalRefusalKind kind, string message) : Exception(message)
{
    public LocalRefusalKind Kind => kind;

    public RefusalReason? Reason { get; private init; }

    public LocalRefusal Because(RefusalCause cause, string subject = "") =>
        new(kind, Message) { Reason = new(cause, subject) };

    public static LocalRefusal NotFound(string message) => new(LocalRefusalKind.NotFound, message);

    public static LocalRefusal Invalid(string message) => new(LocalRefusalKind.Invalid, message);

    public static LocalRefusal Conflict(string message) => new(LocalRefusalKind.Conflict, message);
}
