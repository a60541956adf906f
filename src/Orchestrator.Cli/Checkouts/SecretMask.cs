using System.Text.RegularExpressions;

namespace Orchestrator.Cli.Checkouts;

/// <summary>Hides decrypted values in messages. A text that a plain file of the stack has, too, is no secret.</summary>
internal sealed partial class SecretMask
{
    private const string Hidden = "***";

    // Shorter values would match parts of many words, so they are hidden only within quotation marks.
    private const int CharsLeast = 4, CharsMost = 4096;

    private readonly List<string> _secret = [], _plain = [];
    private readonly HashSet<string> _values = [];
    private List<string>? _hidden;

    public void AddPlain(string text)
    {
        _plain.Add(text);
        _hidden = null;
    }

    /// <param name="text">The content of a decrypted file, in any format.</param>
    public void AddSecret(string text)
    {
        _secret.Add(text);
        foreach (var line in text.Split(["\n", "\\n"], StringSplitOptions.TrimEntries))
        {
            var value = line[(line.IndexOfAny(['=', ':']) + 1)..];
            _values.UnionWith([line, Bare(line), Bare(value), Bare(value.Split(" #")[0])]);
        }
        _hidden = null;
    }

    public string Apply(string line)
    {
        if (_secret.Count == 0)
            return line;
        _hidden ??=
        [
            .. _values.Where(value => value.Length is >= CharsLeast and <= CharsMost && !IsIn(_plain, value))
                .OrderByDescending(value => value.Length),
        ];
        line = Quoted().Replace(line, found => IsSecret(found.Groups[1].Value) ? $"\"{Hidden}\"" : found.Value);
        return _hidden.Aggregate(line, (text, part) => text.Replace(part, Hidden, StringComparison.OrdinalIgnoreCase));
    }

    // An error may quote only a part of a value, or its beginning.
    private bool IsSecret(string quoted) => quoted.Length < CharsLeast ? _values.Contains(quoted)
        : IsIn(_secret, quoted.TrimEnd('.', '…')) && !IsIn(_plain, quoted);

    private static bool IsIn(List<string> texts, string part) =>
        texts.Exists(text => text.Contains(part, StringComparison.OrdinalIgnoreCase));

    private static string Bare(string value) => value.Trim().TrimStart('-', ' ').TrimEnd(',').Trim('"', '\'');

    [GeneratedRegex("\"([^\"]+)\"")]
    private static partial Regex Quoted();
}
