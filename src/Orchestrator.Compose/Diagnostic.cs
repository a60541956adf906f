namespace Orchestrator.Compose;

/// <summary>
/// An error or warning for the author of a compose file. Lines and columns are counted from 1, and line 0 means the
/// whole file. The field is the path of the value in the document, such as <c>services.web.ports[0]</c>, or an empty
/// text.
/// </summary>
public sealed record Diagnostic(string File, int Line, int Column, string Field, string Message)
{
    /// <summary>True for a warning after which the stack still does all that its file means.</summary>
    public bool IsHarmless { get; init; }

    public override string ToString()
    {
        var place = Line == 0 ? File : $"{File}:{Line}";
        return Field.Length == 0 ? $"{place}: {Message}" : $"{place}: {Field}: {Message}";
    }
}
