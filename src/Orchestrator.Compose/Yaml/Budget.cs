using Orchestrator.Model;

namespace Orchestrator.Compose.Yaml;

/// <summary>
/// Limits all that the loading of one project makes. Aliases, variables, ranges and shared files repeat their texts, so
/// the sizes of the files say little about that. Each expansion pays while it grows. A character counts as one byte.
/// </summary>
internal sealed class Budget
{
    public const int MaxBytes = 16 << 20;

    /// <summary>The price of a variable, a word or a port, which needs memory beyond its text.</summary>
    public const int ItemBytes = 64;

    private long _spent;

    /// <exception cref="TooLargeException">The budget is used up.</exception>
    public void Spend(string file, Position at, string field, long bytes)
    {
        if ((_spent += bytes) > MaxBytes)
            throw new TooLargeException(new Diagnostic(
                file, at.Line, at.Column, field,
                $"the stack grows beyond {Amount.Bytes(MaxBytes)} when its aliases, variables, ranges and files are "
                + "written out; repeat fewer large values, or split it into several stacks"));
    }
}
