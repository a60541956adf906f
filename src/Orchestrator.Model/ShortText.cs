namespace Orchestrator.Model;

/// <summary>Shortens texts of programs to a length that people read.</summary>
public static class ShortText
{
    /// <summary>The limit for an agent's message about a replica. Agents shorten messages themselves, so that their
    /// reports are accepted.</summary>
    public const int MessageMost = 2000;

    private const string Gap = " ... ";

    /// <summary>Keeps the beginning and the end of a long text, because programs name the cause in one of
    /// them.</summary>
    public static string Of(string text, int most = MessageMost)
    {
        if (text.Length <= most)
            return text;
        var end = (most - Gap.Length) / 2;
        return string.Concat(Whole(text[..(most - Gap.Length - end)]), Gap, Whole(text[^end..]));
    }

    /// <summary>Returns the text on one line, for logs.</summary>
    public static string Line(string text, int most) => string.Concat(Of(text, most).Select(c => char.IsControl(c) ? ' ' : c));

    // Removes half of a surrogate pair at either end. It is no valid text, and protobuf messages cannot contain it.
    private static string Whole(string part)
    {
        var from = part.Length > 0 && char.IsLowSurrogate(part[0]) ? 1 : 0;
        var until = part.Length > from && char.IsHighSurrogate(part[^1]) ? part.Length - 1 : part.Length;
        return part[from..until];
    }
}
