using System.Text.Json.Nodes;
using Orchestrator.DockerSpecs;

namespace Orchestrator.Cli.Migrating.Comparing;

/// <summary>The settings of a container as texts by their names. A setting with its default is absent.</summary>
internal sealed class FieldSet
{
    private readonly Dictionary<string, string> _values = [];

    public IEnumerable<string> Names => _values.Keys;

    public string? this[string name] => _values.GetValueOrDefault(name);

    /// <param name="defaults">The values that mean the same as none.</param>
    public void Add(string name, string value, params string[] defaults)
    {
        if (value.Length > 0 && !defaults.Contains(value))
            _values[name] = value;
    }

    /// <summary>Adds a list whose order has no meaning.</summary>
    public void AddSet(string name, IEnumerable<string> items) =>
        Add(name, string.Join(' ', items.Distinct().Order(StringComparer.Ordinal)));

    public void AddPairs(string prefix, IEnumerable<KeyValuePair<string, string>> pairs)
    {
        foreach (var (name, value) in pairs)
            Add(prefix + name, $"={value}");
    }

    /// <summary>Adds all fields of an object that have a value, whether this program knows them or not.</summary>
    public void AddOthers(string prefix, RequestJson section, params string[] except)
    {
        foreach (var name in section.Names.Except(except))
            if (section.Copy(name) is JsonObject)
                AddOthers($"{prefix}{name}.", section[name]);
            else
                Add(prefix + name, section.Copy(name)?.ToJsonString() ?? "", "0", "false", "\"\"", "[]");
    }
}
