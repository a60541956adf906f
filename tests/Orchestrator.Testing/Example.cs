namespace Orchestrator.Testing;

/// <summary>A fenced code block on a page of the manual.</summary>
/// <param name="Line">The number of the text's first line in the file, counted from 1.</param>
public sealed record Example(string File, int Line, string Language, string Text)
{
    /// <summary>The lines of the text, with their numbers in the file.</summary>
    public IEnumerable<(int Number, string Text)> Lines => Text.Split('\n').Select((text, i) => (Line + i, text));

    public override string ToString() => $"{File}:{Line}";
}
