namespace Orchestrator.Compose;

/// <summary>A variable without a default that is not set, or a file of variables that does not exist.</summary>
/// <param name="Name">The name of the variable, or the path of the file as it is written.</param>
/// <param name="Place">The file, line and field that use it.</param>
public sealed record MissingInput(string Name, string Place, bool IsFile = false)
{
    /// <summary>True for a variable that has only left a gap in a value, which the stack may not even use.</summary>
    internal bool IsOfValue { get; init; }
}
