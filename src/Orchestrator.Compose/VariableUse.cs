namespace Orchestrator.Compose;

/// <summary>A place at which a compose file names a variable.</summary>
/// <param name="Sign">'-' before a default, '+' before a replacement, and '?' if the variable is required.</param>
/// <param name="Word">The text after the sign.</param>
public sealed record VariableUse(string Name, char Sign, string Word);
