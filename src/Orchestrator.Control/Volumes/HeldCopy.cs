using Orchestrator.Model;

namespace Orchestrator.Control.Volumes;

/// <summary>A copy of a volume that no replica may use for a while.</summary>
/// <param name="Reason">Waiting replicas show it, such as "is being restored".</param>
internal sealed record HeldCopy(string Volume, Node Node, string Reason);
