namespace Orchestrator.Compose.Traefik;

/// <summary>An alternative of a router's rule. Null stands for any host or path.</summary>
internal sealed record RuleTerm(string? Host = null, string? Path = null, bool IsExact = false);
