namespace Orchestrator.Integration.DataSearch;

/// <summary>A fault or a command in a step. Its gap and its delay count from the event before it.</summary>
internal sealed record Incident(Act Act, DataKind Data, Role Role, Gap Gap, int DelayMs)
{
    public override string ToString() => $"{Gap}+{DelayMs}ms {Act}({Data}.{Role})";
}
