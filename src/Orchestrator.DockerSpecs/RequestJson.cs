using System.Text.Json;
using System.Text.Json.Nodes;

namespace Orchestrator.DockerSpecs;

/// <summary>Reads a request as Go does: names ignore case, and null equals an absent field. It remembers the fields
/// that were read, so that no other setting is dropped silently.</summary>
public sealed class RequestJson
{
    private const long NanosecondsPerMillisecond = 1_000_000;
    private readonly JsonElement _value;
    private readonly string _path;
    private readonly Dictionary<string, RequestJson> _read = new(StringComparer.OrdinalIgnoreCase);
    private IReadOnlyList<RequestJson>? _items;
    private IReadOnlyList<(string Name, RequestJson Value)>? _entries;
    private bool _isIgnored;

    private RequestJson(JsonElement value, string path) => (_value, _path) = (value, path);

    public bool Exists => _value.ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null);

    public bool IsList => _value.ValueKind == JsonValueKind.Array;

    public string Text => Has(JsonValueKind.String, "a string") ? Decode(() => _value.GetString()!) : "";

    public long Number => !Has(JsonValueKind.Number, "a number") ? 0
        : _value.TryGetInt64(out var number) ? number : throw RefuseNumber("a whole number");

    public long NaturalNumber => Number >= 0 ? Number : throw RefuseNumber("0 or more");

    public decimal Fraction => !Has(JsonValueKind.Number, "a number") ? 0
        : _value.TryGetDecimal(out var number) ? number : throw Refuse("a smaller number");

    public int SmallNumber =>
        Number is >= int.MinValue and <= int.MaxValue ? (int)Number : throw Refuse("a number of 32 bits");

    public long Milliseconds => Number >= 0 ? Number / NanosecondsPerMillisecond : throw Refuse("0 or more");

    public bool IsTrue => _value.ValueKind != JsonValueKind.False && Has(JsonValueKind.True, "true or false");

    public IReadOnlyList<RequestJson> Items => _items ??= !Has(JsonValueKind.Array, "a list") ? []
        : [.. _value.EnumerateArray().Select((item, i) => new RequestJson(item, $"{_path}[{i}]"))];

    public IReadOnlyList<(string Name, RequestJson Value)> Entries => _entries ??= [.. Fields];

    /// <summary>The names of the fields. They do not count as read.</summary>
    public IEnumerable<string> Names => ByName.Keys;

    /// <summary>Accepts a single string too, because old clients send commands in that form.</summary>
    public string[] Texts => _value.ValueKind == JsonValueKind.String ? [Text] : [.. Items.Select(item => item.Text)];

    public Dictionary<string, string> Map =>
        Entries.Reverse().DistinctBy(e => e.Name).Reverse().ToDictionary(e => e.Name, e => e.Value.Text);

    /// <summary>Reads a list of NAME=VALUE, in which the last value of a name counts.</summary>
    public Dictionary<string, string> Variables => Texts.Select(text => text.Split('=', 2)).Where(p => p.Length == 2)
        .GroupBy(pair => pair[0]).ToDictionary(same => same.Key, same => same.Last()[1]);

    private IEnumerable<(string Name, RequestJson Value)> Fields => !Has(JsonValueKind.Object, "an object") ? []
        : from property in _value.EnumerateObject()
          let name = Decode(() => property.Name)
          select (name, new RequestJson(property.Value, PathOf(name)));

    private bool IsSet => _value.ValueKind switch
    {
        JsonValueKind.Object => Fields.Any(entry => entry.Value.IsSet),
        JsonValueKind.Array => Items.Any(item => item.IsSet),
        _ => Exists && _value.GetRawText() is not ("0" or "-1" or "false" or "\"\"" or "\"default\""),
    };

    private Dictionary<string, RequestJson> ByName => field ??= Fields.Reverse()
        .DistinctBy(entry => entry.Name, _read.Comparer).ToDictionary(_read.Comparer);

    public RequestJson this[string name] => _read[name] = ByName.GetValueOrDefault(name) ?? new(default, PathOf(name));

    public static RequestJson Parse(ReadOnlySpan<byte> json, string path = "") =>
        new(json.IsEmpty ? default : JsonElement.Parse(json), path);

    public static RequestJson Of(JsonNode shown) => new(JsonElement.Parse(shown.ToJsonString()), "");

    /// <summary>Marks fields that have no effect in Docker either, or that only the client uses.</summary>
    public void Ignore(params string[] names) => Array.ForEach(names, name => this[name]._isIgnored = true);

    /// <summary>Returns a field as it was sent. The field does not count as read.</summary>
    public JsonNode? Copy(string name) => ByName.GetValueOrDefault(name) is { Exists: true } found
        ? JsonNode.Parse(Decode(found._value.GetRawText)) : null;

    /// <summary>Tells whether a field has another value than its zero. The field does not count as read.</summary>
    public bool HasValue(string name) => ByName.GetValueOrDefault(name) is { IsSet: true };

    /// <summary>Returns the same value for a check. What the check reads does not count as read here.</summary>
    public RequestJson Peek() => new(_value, _path);

    public void MarkUnread(string name) => _read.Remove(name);

    public string OneOf(params string[] accepted) => Text.Length == 0 || accepted.Contains(Text) ? Text
        : throw Refuse(string.Join(" or ", accepted));

    /// <summary>Lists the fields that have a value but were not read.</summary>
    public IEnumerable<string> FindUnread() => _isIgnored ? []
        : (_items ?? _entries?.Select(entry => entry.Value)) is { } parts ? parts.SelectMany(p => p.FindUnread())
        : _value.ValueKind != JsonValueKind.Object ? []
        : ByName.SelectMany(f =>
            _read.ContainsKey(f.Key) ? f.Value.FindUnread() : f.Value.IsSet ? [f.Value._path] : []);

    public IEnumerable<string> Warnings() => FindUnread().Select(path => $"{path} is not supported and has no effect");

    /// <summary>Serves the calls whose answer has no room for warnings.</summary>
    public void RefuseUnread()
    {
        if (FindUnread().FirstOrDefault() is { } path)
            throw new FormatException($"{path} is not supported; leave it out");
    }

    public FormatException Refuse(string expected) =>
        Refuse(Exists ? string.Concat(Decode(_value.GetRawText).Take(200)) : "missing", expected);

    private FormatException Refuse(string found, string expected) =>
        new FormatException($"invalid {(_path.Length > 0 ? _path : "body")}: it is {found}; expected {expected}");

    // A value of the wrong type is not repeated, because it could contain a password.
    private bool Has(JsonValueKind kind, string expected) => Exists && (_value.ValueKind == kind ? true
        : throw RefuseType(_value.ValueKind.ToString().ToLowerInvariant(), expected));

    private JsonTypeException RefuseType(string type, string expected) =>
        new(type is "true" or "false" ? "bool" : type, Refuse($"a JSON {type}", expected).Message);

    private JsonTypeException RefuseNumber(string expected) => new("number", Refuse(expected).Message);

    private string PathOf(string name) => _path.Length > 0 ? $"{_path}.{name}" : name;

    private string Decode(Func<string> read)
    {
        try
        {
            return read();
        }
        catch (InvalidOperationException)
        {
            throw Refuse("no valid text", "UTF-8");
        }
    }
}
