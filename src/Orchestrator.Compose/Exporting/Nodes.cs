using System.Globalization;
using System.Text.RegularExpressions;
using Orchestrator.Compose.Yaml;
using Orchestrator.Model.Users;

namespace Orchestrator.Compose.Exporting;

/// <summary>Writes the values of a compose file. A result of null means that the key is left out.</summary>
internal static partial class Nodes
{
    private const long DayMs = 86_400_000;

    private static readonly (string Unit, long Ms)[] s_times =
        [("h", 3_600_000), ("m", 60_000), ("s", 1000), ("ms", 1)];
    private static readonly (string Unit, int Bits)[] s_sizes = [("T", 40), ("G", 30), ("M", 20), ("K", 10), ("", 0)];

    public static YamlNode Text(string text) => new YamlScalar(default, text, plain: NameWithColon().IsMatch(text));

    public static YamlNode Number(decimal number) =>
        new YamlScalar(default, number.ToString("0.#########", CultureInfo.InvariantCulture), plain: true);

    public static YamlNode True { get; } = new YamlScalar(default, "true", plain: true);

    public static YamlNode False { get; } = new YamlScalar(default, "false", plain: true);

    public static YamlNode? List(IEnumerable<YamlNode> items) =>
        items.ToList() is [_, ..] all ? new YamlSequence(default, all) : null;

    public static YamlNode? List(IEnumerable<string> texts) => List(texts.Select(Text));

    /// <summary>Writes a list in one line, also if it is empty.</summary>
    public static YamlNode Line(IEnumerable<string> texts) =>
        new YamlSequence(default, [.. texts.Select(Text)]) { IsInline = true };

    public static YamlNode? Several(IEnumerable<string> names) => names.ToList() is [_, ..] all ? Line(all) : null;

    /// <param name="isSet">True if an empty list replaces the image's words.</param>
    public static YamlNode? Words(IList<string> words, bool isSet = false) => words switch
    {
        [SpecValues.Hidden] => Text(SpecValues.Hidden),
        [] when !isSet => null,
        _ => Line(words),
    };

    public static YamlNode? Map(IEnumerable<KeyValuePair<string, string>> pairs) =>
        Map(pairs.OrderBy(pair => pair.Key, StringComparer.Ordinal), pair => pair.Key, pair => Text(pair.Value));

    public static YamlNode? Map<T>(IEnumerable<T> items, Func<T, string> key, Func<T, YamlNode> value) =>
        items.Select(item => new YamlEntry(key(item), default, value(item))).ToList() is [_, ..] entries
            ? new YamlMapping(default, entries) : null;

    /// <summary>Writes a list of names if no item has settings, and otherwise a mapping.</summary>
    public static YamlNode? NamesOrMap<T>(IList<T> items, Func<T, string> name, Func<T, Section> settings) =>
        items.All(item => settings(item).IsEmpty)
            ? Several(items.Select(name)) : Map(items, name, item => settings(item).Node);

    public static string Time(long ms) => ms == 0 ? "" : TimeOrZero(ms);

    public static string TimeOrZero(long ms)
    {
        if (ms == 0)
            return "0s";
        if (ms > DayMs && ms % DayMs == 0)
            return Invariant($"{ms / DayMs}d");
        var text = "";
        foreach (var (unit, size) in s_times)
        {
            text += ms >= size ? Invariant($"{ms / size}{unit}") : "";
            ms %= size;
        }
        return text;
    }

    public static string Size(long bytes)
    {
        var (unit, bits) = s_sizes.First(size => bytes % (1L << size.Bits) == 0);
        return bytes == 0 ? "" : Invariant($"{bytes >> bits}{unit}");
    }

    public static string Percent(int percent) => percent == 0 ? "" : Invariant($"{percent}%");

    public static string Octal(int mode) => mode == 0 ? "" : "0" + Convert.ToString(mode, 8);

    /// <summary>Returns the text if the condition holds, and otherwise the empty one, which is left out.</summary>
    public static string If(bool condition, string text) => condition ? text : "";

    public static string Invariant(FormattableString text) => FormattableString.Invariant(text);

    // The writer quotes each text with a colon, because YAML 1.1 takes 22:22 for a number. Images and mounts are safe.
    [GeneratedRegex(@"^[A-Za-z/][A-Za-z0-9_./@-]*(:[A-Za-z0-9_./@-]+)+\z")]
    private static partial Regex NameWithColon();
}
