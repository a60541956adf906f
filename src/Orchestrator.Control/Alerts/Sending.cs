namespace Orchestrator.Control.Alerts;

/// <summary>The result of sending a message. A mail can reach some receivers, and have a problem with others.</summary>
internal sealed record Sending(bool IsSent, string? Problem);
