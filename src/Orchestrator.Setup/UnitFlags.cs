namespace Orchestrator.Setup;

/// <summary>The text of a file such as agent.env, whose variable ORCD_FLAGS has the flags of a unit.</summary>
internal sealed class UnitFlags
{
    private const string Start = "ORCD_FLAGS=";

    private readonly List<string> _lines;
    private readonly int _at;
    private readonly string _quote;
    private readonly List<string> _words;

    public UnitFlags(string text)
    {
        _lines = [.. text.ReplaceLineEndings("\n").Replace("\\\n", " ", StringComparison.Ordinal).Split('\n')];
        _at = _lines.FindLastIndex(line => line.TrimStart().StartsWith(Start, StringComparison.Ordinal));
        var value = _at < 0 ? "" : _lines[_at].Trim()[Start.Length..];
        _quote = value is ['"', .., '"'] or ['\'', .., '\''] ? value[..1] : "";
        _words = [.. value[_quote.Length..^_quote.Length].Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)];
    }

    /// <summary>Returns the value of a flag, or null if the file does not have the flag.</summary>
    public string? Find(string flag) => IndexOf(flag) is >= 0 and var at
        ? _words[at] == flag ? _words.ElementAtOrDefault(at + 1) : _words[at][(flag.Length + 1)..]
        : null;

    /// <summary>Gives a flag a value, or removes the flag if the value is null.</summary>
    public void Set(string flag, string? value)
    {
        while (IndexOf(flag) is >= 0 and var at)
            _words.RemoveRange(at, _words[at] == flag && at + 1 < _words.Count ? 2 : 1);
        if (value is not null)
            _words.AddRange([flag, value]);
    }

    public bool HasSwitch(string flag) => _words.Contains(flag);

    /// <summary>Adds or removes a flag that has no value.</summary>
    public void SetSwitch(string flag, bool isOn)
    {
        _words.RemoveAll(word => word == flag);
        if (isOn)
            _words.Add(flag);
    }

    public override string ToString()
    {
        var line = $"{Start}{_quote}{string.Join(' ', _words)}{_quote}";
        var lines = _at >= 0 ? _lines.Select((old, i) => i == _at ? line : old)
            : _words.Count == 0 ? _lines
            : [.. _lines[^1].Length == 0 ? _lines[..^1] : _lines, line, ""];
        return string.Join('\n', lines);
    }

    private int IndexOf(string flag) => _words.FindIndex(word => word.Split('=')[0] == flag);
}
