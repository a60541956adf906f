namespace Orchestrator.Compose.Yaml;

/// <summary>The result of expanding the variables in a text. <see cref="Error"/> is null if there was no error.
/// </summary>
internal sealed record Expansion(string Value, string? Error)
{
    /// <summary>The variables that the text itself names, and that have left nothing.</summary>
    public IReadOnlyList<Gap> Gaps { get; init; } = [];

    /// <summary>The variables whose values are in the result.</summary>
    public IReadOnlyList<(string Name, string Value)> Used { get; init; } = [];

    /// <summary>The required variable that has caused the error, or null.</summary>
    public string? Required { get; init; }
}
