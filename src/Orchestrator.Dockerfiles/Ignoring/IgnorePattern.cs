using Orchestrator.Dockerfiles.Matching;

namespace Orchestrator.Dockerfiles.Ignoring;

/// <summary>A line of a `.dockerignore` file.</summary>
internal sealed class IgnorePattern
{
    private const string Wildcards = "*?[]\\";

    private readonly string _text;
    private readonly Func<string, bool> _matches;

    /// <param name="text">The pattern without "!", "." and "..".</param>
    /// <param name="isException">True after "!": matching files are not ignored.</param>
    /// <exception cref="FormatException">The pattern is malformed.</exception>
    public IgnorePattern(string text, bool isException)
    {
        if (text.Length > Glob.PartsMax)
            throw new FormatException($"the pattern has more than {Glob.PartsMax} characters");
        _text = text;
        _matches = Matcher(text);
        IsException = isException;
    }

    public bool IsException { get; }

    public string Line => IsException ? $"!{_text}" : _text;

    public bool Matches(string path) => _matches(path);

    /// <summary>Tells whether a file in this directory could match.</summary>
    public bool CanMatchBelow(string directory)
    {
        var wildcard = _text.AsSpan().IndexOfAny(Wildcards);
        var beginning = wildcard < 0 ? _text : _text[..wildcard];
        var below = directory + "/";
        return beginning.StartsWith(below, StringComparison.Ordinal)
            || (wildcard >= 0 && below.StartsWith(beginning, StringComparison.Ordinal));
    }

    /// <summary>Returns a comparison without wildcards where possible. It is faster, and most patterns are plain
    /// names.</summary>
    private static Func<string, bool> Matcher(string text)
    {
        if (text.AsSpan().IndexOfAny(Wildcards) < 0)
            return path => path == text;
        // A pattern such as "**.log" only needs a comparison of the ends. "**/a" also matches "a", so the slash may be
        // missing.
        var end = text.StartsWith("**", StringComparison.Ordinal) ? text[2..] : "*";
        return end.AsSpan().IndexOfAny(Wildcards) < 0
            ? path => path.EndsWith(end, StringComparison.Ordinal) || end.AsSpan().SequenceEqual("/" + path)
            : new Glob(IgnoreSyntax.Read(text)).IsMatch;
    }
}
