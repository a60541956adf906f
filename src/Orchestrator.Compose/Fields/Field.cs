using System.Globalization;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Fields;

/// <summary>
/// A value of a compose file with its key and its position. Its methods read the value as a certain type, or report an
/// error that lists the accepted values.
/// </summary>
internal readonly record struct Field(string Path, string Key, Position KeyAt, YamlNode Node, Report Report)
{
    /// <summary>
    /// True if there is no value or an empty text. A variable that is not set becomes an empty text. So a key with such
    /// a value is treated as if it were not in the file.
    /// </summary>
    public bool IsNull => Node is YamlScalar { IsNull: true } or YamlScalar { Value.Length: 0 };

    public bool IsMapping => Node is YamlMapping;

    public bool IsList => Node is YamlSequence;

    /// <summary>
    /// Returns the value of a variable, or null if it is not set. Included files can have their own variables, so the
    /// result depends on the file of this value.
    /// </summary>
    public Func<string, string?> Lookup => Node.At.Origin!.Lookup;

    /// <summary>Returns the value of a variable that this field passes on as a whole, or null.</summary>
    public string? TakeVariable(string name)
    {
        var value = Lookup(name);
        Spend(value?.Length ?? 0);
        return value;
    }

    /// <inheritdoc cref="Budget.Spend"/>
    public void Spend(long bytes) => Report.Spend(KeyAt, Path, bytes);

    /// <summary>Tells the cluster which variables have left nothing in this value.</summary>
    /// <param name="isOnlyName">True if the file names the variable without a value.</param>
    public void NoteGaps(IEnumerable<Gap> gaps, string text, bool isOnlyName = false)
    {
        foreach (var gap in gaps)
            Report.NoteGap(Node.At, Path, gap, text, isOnlyName);
    }

    /// <summary>Makes a relative path absolute. Files that are included or extended have their own directory, at which
    /// their paths begin.</summary>
    public string PathOf(string path) => Node.At.Origin!.PathOf(path);

    public void Refuse(string message) => Report.Error(Node.At, Path, message);

    public void RefuseKey(string message) => Report.Error(KeyAt, Path, message);

    public void Warn(string message) => Report.Warn(KeyAt, Path, message);

    public void Remark(string message) => Report.Remark(KeyAt, Path, message);

    public void WarnIf(bool? condition, string message)
    {
        if (condition == true)
            Warn(message);
    }

    public void RefuseIf(bool condition, string message)
    {
        if (condition)
            RefuseKey(message);
    }

    public void Expected(string accepted) => Refuse($"got {Got}; expected {accepted}");

    /// <summary>
    /// Reads a text. Numbers and booleans without quotes are refused, because YAML can change their text. For example,
    /// it reads 1.10 as the number 1.1.
    /// </summary>
    public string? Text(string accepted = "text")
    {
        if (Node is YamlScalar { IsNumber: false, IsBoolean: false, IsNull: false })
            return Written(accepted);
        Refuse(Node is YamlScalar { IsNull: false } scalar
            ? $"got {scalar.Kind}, {Got}; expected {accepted}: put it in quotes"
            : $"got {Got}; expected {accepted}");
        return null;
    }

    /// <summary>Reads a single value as it is written in the file, even if YAML takes it for a number or a
    /// boolean.</summary>
    public string? Written(string accepted)
    {
        if (Node is YamlScalar { IsNull: false } scalar && IsPassable(scalar.Value))
            return scalar.Value;
        if (Node is YamlScalar { IsNull: false })
            Refuse("contains a NUL character or half a Unicode character, which cannot be passed to a process");
        else
            Expected(accepted);
        return null;
    }

    public int? Integer(int min, int max = int.MaxValue)
    {
        var accepted = max == int.MaxValue ? $"a whole number of at least {min}" : $"a whole number from {min} to {max}";
        if (Written(accepted) is not { } text)
            return null;
        if (int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max)
            return number;
        Expected(accepted);
        return null;
    }

    public bool? Flag()
    {
        switch ((Node as YamlScalar)?.Value.ToLowerInvariant())
        {
            case "true" or "yes" or "on" or "y":
                return true;
            case "false" or "no" or "off" or "n":
                return false;
            default:
                Expected("true or false");
                return null;
        }
    }

    /// <summary>Returns the value if it is one of the given words. Otherwise it reports an error that lists them, and
    /// returns null.</summary>
    public string? OneOf(params ReadOnlySpan<string> words)
    {
        var text = (Node as YamlScalar)?.Value;
        foreach (var word in words)
            if (word == text)
                return word;
        Expected(string.Join(", ", words[..^1]!) + (words.Length > 1 ? " or " : "") + words[^1]);
        return null;
    }

    public IEnumerable<Field> Items(string accepted = "a list")
    {
        if (Node is YamlSequence list)
            return Index(list);
        Expected(accepted);
        return [];
    }

    /// <summary>Returns the items of a list. For a single value, the result is a list with that value.</summary>
    public IEnumerable<Field> OneOrMany() => IsList ? Items() : [this];

    /// <summary>The entries of a mapping. If there is no value, the result is empty.</summary>
    public IEnumerable<Field> Entries(string accepted = "a mapping")
    {
        if (Node is YamlMapping mapping)
            return Open(mapping);
        if (!IsNull)
            Expected(accepted);
        return [];
    }

    /// <summary>Follows keys and indexes such as "cors/origins/2" as far as they exist.</summary>
    public Field Nearest(string keys)
    {
        var field = this;
        foreach (var key in keys.Split('/'))
            field = field.Find(key) ?? field;
        return field;
    }

    /// <summary>Returns the entry of a mapping or the item of a list, or null. It reports no error.</summary>
    public Field? Find(string key) => (IsMapping ? Entries() : IsList ? Items() : [])
        .Where((child, index) => (child.Key.Length > 0 ? child.Key : $"{index}") == key)
        .Select(child => (Field?)child).FirstOrDefault();

    private string Got => Node switch
    {
        YamlScalar { IsNull: true } => "nothing",
        YamlScalar { Value.Length: <= 60 } scalar => $"\"{scalar.Value}\"",
        YamlScalar scalar => $"\"{scalar.Value[..60]}...\"",
        _ => Node.Kind,
    };

    private IEnumerable<Field> Index(YamlSequence list)
    {
        for (var i = 0; i < list.Items.Count; i++)
            yield return new Field($"{Path}[{i}]", "", list.Items[i].At, list.Items[i], Report);
    }

    private IEnumerable<Field> Open(YamlMapping mapping)
    {
        foreach (var entry in mapping.Entries)
            yield return new Field(Path.Length == 0 ? entry.Key : $"{Path}.{entry.Key}", entry.Key, entry.At, entry.Value, Report);
    }

    private static bool IsPassable(string text)
    {
        for (var i = 0; i < text.Length; i++)
        {
            if (char.IsHighSurrogate(text[i]) && i + 1 < text.Length && char.IsLowSurrogate(text[i + 1]))
                i++;
            else if (char.IsSurrogate(text[i]) || text[i] == '\0')
                return false;
        }
        return true;
    }
}
