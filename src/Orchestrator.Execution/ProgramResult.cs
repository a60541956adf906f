using System.Text;

namespace Orchestrator.Execution;

/// <param name="Errors">The end of the standard error.</param>
public sealed record ProgramResult(int ExitCode, byte[] Output, string Errors)
{
    public string Text => Encoding.UTF8.GetString(Output);

    /// <summary>The last line of the errors, or of the output if there are none.</summary>
    public string LastWords => LastLineOf(Errors) ?? LastLineOf(Text) ?? "no output";

    private static string? LastLineOf(string text) =>
        text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).LastOrDefault();
}
