namespace Orchestrator.Control.Updates;

/// <summary>The answer of a registry, or the reason why there is none.</summary>
internal sealed record Found<T>(T? Value, string Problem = "")
    where T : class;
