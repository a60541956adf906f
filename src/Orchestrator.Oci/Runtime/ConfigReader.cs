using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;

namespace Orchestrator.Oci.Runtime;

/// <summary>Reads a value. The reader is at the value's first token before the call, and at its last one
/// afterwards.</summary>
public delegate T ReadValue<out T>(ref ConfigReader json);

/// <summary>Reads JSON field by field. JsonSerializer would first inspect forty types by reflection, which takes longer
/// than all other work of a container's start. Null is only accepted by the methods that end with
/// <c>OrNull</c>.</summary>
public ref struct ConfigReader
{
    private const int NameLengthMax = 64;

    private readonly ReadOnlySpan<byte> _json;
    private readonly char[] _name = new char[NameLengthMax];
    private Utf8JsonReader _reader;

    private ConfigReader(ReadOnlySpan<byte> json)
    {
        _json = json;
        _reader = new Utf8JsonReader(json);
    }

    /// <exception cref="JsonException">The text is not JSON, or a value has the wrong type. The message has the path of
    /// the field.</exception>
    public static T Parse<T>(ReadOnlySpan<byte> json, ReadValue<T> read)
    {
        try
        {
            CheckNul(json);
            var reader = new ConfigReader(json);
            reader._reader.Read();
            var value = read(ref reader);
            reader._reader.Read();
            return value;
        }
        catch (InvalidOperationException e) when (e.InnerException is DecoderFallbackException or null)
        {
            // Utf8JsonReader checks a string only when it is read, and then throws this exception for invalid UTF-8.
            throw new JsonException($"the JSON has a key or a string that is not valid UTF-8: {e.Message}", e);
        }
    }

    /// <summary>Enters an object. Call this before reading its fields.</summary>
    public void Enter() => Expect(JsonTokenType.StartObject, "an object");

    /// <summary>Moves to the next field of the object. The caller then reads or skips its value. Returns false at the
    /// end of the object.</summary>
    public bool Next(out ReadOnlySpan<char> name)
    {
        _reader.Read();
        var more = _reader.TokenType == JsonTokenType.PropertyName;
        // A longer name is treated as unknown, because no known field has one.
        name = more && _reader.ValueSpan.Length <= NameLengthMax ? _name.AsSpan(0, _reader.CopyString(_name)) : default;
        if (more)
            _reader.Read();
        return more;
    }

    public void Skip() => _reader.Skip();

    public bool Flag() => _reader.TokenType switch
    {
        JsonTokenType.True => true,
        JsonTokenType.False => false,
        _ => throw Wrong("true or false"),
    };

    public string Text()
    {
        Expect(JsonTokenType.String, "a string");
        return _reader.GetString()!;
    }

    public T Number<T>()
        where T : struct, IBinaryInteger<T>, IMinMaxValue<T> =>
        _reader.TokenType == JsonTokenType.Number && T.TryParse(_reader.ValueSpan, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)
            ? value : throw Wrong($"a whole number from {T.MinValue} to {T.MaxValue}");

    public string? TextOrNull() => IsNull ? null : Text();

    public bool? FlagOrNull() => IsNull ? null : Flag();

    public T? NumberOrNull<T>()
        where T : struct, IBinaryInteger<T>, IMinMaxValue<T> => IsNull ? null : Number<T>();

    public T? OrNull<T>(ReadValue<T> read)
        where T : class => IsNull ? null : read(ref this);

    public JsonElement? ElementOrNull() => IsNull ? null : JsonElement.ParseValue(ref _reader);

    public IReadOnlyList<string> Texts() => List(static (ref json) => json.Text());

    public IReadOnlyList<T> List<T>(ReadValue<T> read)
    {
        Expect(JsonTokenType.StartArray, "a list");
        var list = new List<T>();
        while (_reader.Read() && _reader.TokenType != JsonTokenType.EndArray)
            list.Add(read(ref this));
        return list;
    }

    public IReadOnlyDictionary<string, string> TextsByName() => ByName(static (ref json) => json.Text());

    public IReadOnlyDictionary<string, T> ByName<T>(ReadValue<T> read)
    {
        Enter();
        var values = new Dictionary<string, T>();
        while (_reader.Read() && _reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = _reader.GetString()!;
            _reader.Read();
            values[name] = read(ref this);
        }
        return values;
    }

    // Refuses texts with a NUL character. The kernel's strings end there, so it would ignore the rest of the text. JSON
    // can contain NUL only in the escaped form.
    private static void CheckNul(ReadOnlySpan<byte> json)
    {
        if (json.IndexOf("\\u0000"u8) < 0)
            return;
        var reader = new Utf8JsonReader(json);
        while (reader.Read())
        {
            if (reader.TokenType is not (JsonTokenType.String or JsonTokenType.PropertyName))
                continue;
            if (reader.GetString()!.Contains('\0', StringComparison.Ordinal))
                throw new JsonException(Path(json, reader.TokenStartIndex) + " has a NUL character; remove it");
        }
    }

    private bool IsNull => _reader.TokenType == JsonTokenType.Null;

    private void Expect(JsonTokenType type, string accepted)
    {
        if (_reader.TokenType != type)
            throw Wrong(accepted);
    }

    private JsonException Wrong(string accepted) => new(
        $"{Path(_json, _reader.TokenStartIndex)} is {Found()}; expected {accepted}");

    private string Found() => _reader.TokenType switch
    {
        JsonTokenType.StartObject => "an object",
        JsonTokenType.StartArray => "a list",
        JsonTokenType.String => $"\"{_reader.GetString()}\"",
        _ => Encoding.UTF8.GetString(_reader.ValueSpan),
    };

    // Returns the path of the value at this position, for an error message. It reads the text again from the start, so
    // that reading valid text need not keep track of paths.
    private static string Path(ReadOnlySpan<byte> json, long position)
    {
        var reader = new Utf8JsonReader(json);
        var within = new Stack<(string? Name, int Index)>();
        while (reader.Read() && reader.TokenStartIndex <= position)
        {
            if (reader.TokenType is JsonTokenType.EndObject or JsonTokenType.EndArray)
                within.Pop();
            else if (reader.TokenType == JsonTokenType.PropertyName)
                within.Push((reader.GetString(), within.Pop().Index));
            else
                Count(within);
            if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray && reader.TokenStartIndex < position)
                within.Push((reader.TokenType == JsonTokenType.StartArray ? null : "", -1));
        }
        return "$" + string.Concat(within.Reverse().Select(w => w.Name is null ? $"[{w.Index}]" : $".{w.Name}"));
    }

    // Moves to the next element if the innermost value is a list. The index of the element is part of the path in error
    // messages.
    private static void Count(Stack<(string? Name, int Index)> within)
    {
        if (within.TryPeek(out var innermost) && innermost.Name is null)
            within.Push((null, within.Pop().Index + 1));
    }
}
