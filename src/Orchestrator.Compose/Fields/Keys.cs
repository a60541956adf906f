using System.Collections;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Fields;

/// <summary>
/// The keys that a mapping of a compose file may have, each with the method that reads its value. Other keys are
/// refused. The message then names an alternative to an unsupported key, or the most similar known key. Keys that begin
/// with <c>x-</c> are ignored as notes of the author, except those that begin with <c>x-orc-</c>.
/// </summary>
internal sealed class Keys<T>(string owner, IReadOnlyDictionary<string, string>? unsupported = null) : IEnumerable<string>
{
    private const int KeysListedMost = 20;

    private readonly Dictionary<string, Action<Field, T>> _readers = new(StringComparer.Ordinal);

    /// <summary>Adds a key. If the key has no value, its reader is not called, as if the key were not in the
    /// file.</summary>
    public void Add(string key, Action<Field, T> read) => _readers.Add(key, (f, t) =>
    {
        if (!f.IsNull)
            read(f, t);
    });

    /// <summary>Adds a key. If <paramref name="evenEmpty"/> is true, its reader is also called for an empty text,
    /// because that has a meaning for some keys.</summary>
    public void Add(string key, Action<Field, T> read, bool evenEmpty) => _readers.Add(key, (f, t) =>
    {
        if (!f.IsNull || (evenEmpty && f.Node is YamlScalar { IsNull: false }))
            read(f, t);
    });

    public void Add(IReadOnlyDictionary<string, Action<Field, T>> readers)
    {
        foreach (var (key, read) in readers)
            Add(key, read);
    }

    public void Read(Field mapping, T target)
    {
        foreach (var field in mapping.Entries($"a mapping with the keys of {owner}"))
        {
            if (_readers.TryGetValue(field.Key, out var read))
                read(field, target);
            else if (!field.Key.StartsWith("x-", StringComparison.Ordinal) || field.Key.StartsWith("x-orc-", StringComparison.Ordinal))
                Refuse(field);
        }
    }

    public void ReadKey(Field field, T target) => _readers[field.Key](field, target);

    /// <summary>Reads a mapping, or else the value of its most important key.</summary>
    public T ReadShort(Field field, T target, string key)
    {
        if (field.IsMapping)
            Read(field, target);
        else
            _readers[key](field, target);
        return target;
    }

    public IEnumerator<string> GetEnumerator() => _readers.Keys.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private void Refuse(Field field)
    {
        var own = field.Report.OwnKeys;
        if (unsupported?.TryGetValue(field.Key, out var wayOut) == true)
            field.RefuseKey($"the key \"{field.Key}\" is not supported{(wayOut.Length == 0 ? "" : $": {wayOut}")}");
        else if (own.PlaceOf(field.Key) is null && Spelling.Nearest(field.Key, _readers.Keys) is { } nearest)
            field.RefuseKey($"unknown key \"{field.Key}\"; did you mean \"{nearest}\"?");
        else if (own.Advice(field.Key) is { } advice)
            field.RefuseKey(advice);
        else if (_readers.Count > KeysListedMost && !OwnKeys.IsOwn(owner))
            field.RefuseKey(
                $"unknown key \"{field.Key}\": the Compose specification has no such key for {owner}; keys of your own "
                + "must begin with x-");
        else
            field.RefuseKey($"unknown key \"{field.Key}\"; {owner} takes {string.Join(", ", _readers.Keys.Order(StringComparer.Ordinal))} and x-*");
    }
}
