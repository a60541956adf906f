using System.Text.RegularExpressions;

namespace Orchestrator.Model;

/// <summary>Words of a container, or of a hidden field. They may contain a password. In a message they stand between
/// two marks, so they keep their protection in each sentence that quotes the message. Each answer and each alert
/// passes <see cref="Hide"/> or <see cref="Show"/>.</summary>
public readonly partial record struct PrivateText(string Words)
{
    public const string Hidden = "(hidden)";

    // Unicode's marks for text from another source. They are invisible in the logs of servers.
    private const char Begin = '\u2068', End = '\u2069';

    public override string ToString() => Words.Length == 0 ? "" : $"{Begin}{Show(Words)}{End}";

    public static bool IsIn(ReadOnlySpan<byte> utf8) => utf8.IndexOf("\u2068"u8) >= 0 || utf8.IndexOf("\u2069"u8) >= 0;

    /// <summary>Returns the text for a reader who may see its private words.</summary>
    public static string Show(string text) =>
        text.AsSpan().ContainsAny(Begin, End) ? string.Concat(text.Where(c => c is not (Begin or End))) : text;

    /// <summary>Returns the text without its private words. A shortened text may have lost one of the marks, and
    /// earlier releases stored the output of health checks without them.</summary>
    public static string Hide(string text) => Unmarked().Replace(Marked().Replace(text, Hidden), Hidden);

    [GeneratedRegex("\u2068[^\u2069]*\u2069?|(?<=^|\u2069)[^\u2068\u2069]*\u2069")]
    private static partial Regex Marked();

    [GeneratedRegex(@"(?<=unhealthy: )(?!\(hidden\)|HTTP |TCP |gRPC |the check ).+", RegexOptions.Singleline)]
    private static partial Regex Unmarked();
}
