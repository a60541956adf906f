using System.Globalization;
using System.Text;

namespace Orchestrator.Oci.Archives;

/// <summary>Parses the records of PAX extended headers ("length key=value\n"). Values stay bytes, because they may be
/// binary. If a key occurs several times, the last record counts.</summary>
internal sealed class PaxRecords
{
    public const string AttributePrefix = "SCHILY.xattr.", EncodedPrefix = "LIBARCHIVE.xattr.";

    // An entry can have any number of extended headers, and all their records stay in memory.
    private const int SizeMax = 1 << 20;

    private readonly Dictionary<string, byte[]> _records = [];
    private readonly List<(string Key, string Value)> _sparse = [];
    private int _size;

    public PaxRecords()
    {
    }

    public PaxRecords(PaxRecords defaults) => Read(defaults);

    public IReadOnlyList<(string, byte[])> ExtendedAttributes =>
        _records.Count == 0 ? [] : [.. _records.Where(r => r.Key.StartsWith(AttributePrefix, StringComparison.Ordinal)).Select(r => (r.Key[AttributePrefix.Length..], r.Value))];

    public IReadOnlyList<(string, byte[])> EncodedAttributes => _records.Count == 0 ? [] :
    [
        .. from record in _records
           where record.Key.StartsWith(EncodedPrefix, StringComparison.Ordinal) && !record.Key.Contains('\0')
           let text = Encoding.ASCII.GetString(record.Value).PadRight((record.Value.Length + 3) / 4 * 4, '=')
           where System.Buffers.Text.Base64.IsValid(text)
           select (record.Key[EncodedPrefix.Length..].Replace("%3D", "="), Convert.FromBase64String(text)),
    ];

    public void Read(PaxRecords others)
    {
        foreach (var (key, value) in others._records)
            _records[key] = value;
    }

    public void Read(ReadOnlySpan<byte> records)
    {
        while (records.Length > 0)
        {
            var space = records.IndexOf((byte)' ');
            if (space < 1 || !int.TryParse(records[..space], NumberStyles.None, CultureInfo.InvariantCulture, out var length)
                || length <= space + 1 || length > records.Length || records[length - 1] != '\n')
                throw Malformed("a record of the wrong length");
            var record = records[(space + 1)..(length - 1)];
            var equals = record.IndexOf((byte)'=');
            if (equals < 1)
                throw Malformed("a record without a key");
            Add(Encoding.UTF8.GetString(record[..equals]), record[(equals + 1)..]);
            records = records[length..];
        }
    }

    public byte[]? Bytes(string key) => _records.TryGetValue(key, out var value) && value.Length > 0 ? value : null;

    public long? Number(string key) =>
        Bytes(key) is not { } value ? null
        : long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number
        : throw Malformed($"{key} is not a number");

    /// <summary>Returns a time in seconds, which may have a fraction and may be negative.</summary>
    public (long Seconds, uint Nanoseconds)? Time(string key)
    {
        if (Bytes(key) is not { } value)
            return null;
        if (!decimal.TryParse(value, NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var time)
            || decimal.Abs(time) > long.MaxValue / 2)
            throw Malformed($"{key} is not a time");
        var seconds = decimal.Floor(time);
        return ((long)seconds, (uint)((time - seconds) * 1_000_000_000));
    }

    /// <summary>Reads GNU's sparse formats 0.0 (one record per number) and 0.1 (a single list). Returns null if the
    /// file is not sparse.</summary>
    public List<(long, long)>? SparseMap()
    {
        var numbers = Bytes("GNU.sparse.map") is { } list
            ? [.. Encoding.ASCII.GetString(list).Split(',')]
            : _sparse.ConvertAll(s => s.Value);
        if (numbers.Count == 0)
            return Bytes("GNU.sparse.size") is null ? null : [];
        if (numbers.Count % 2 != 0)
            throw Malformed("a sparse map with an odd count of numbers");
        return [.. numbers.Chunk(2).Select(p => (Decimal(p[0]), Decimal(p[1])))];
    }

    private void Add(string key, ReadOnlySpan<byte> value)
    {
        _size += key.Length + value.Length - (_records.TryGetValue(key, out var old) ? key.Length + old.Length : 0);
        if (_size > SizeMax)
            throw Malformed($"records of more than {SizeMax} bytes");
        if (key is "GNU.sparse.offset" or "GNU.sparse.numbytes")
            _sparse.Add((key, Encoding.ASCII.GetString(value)));
        else
            _records[key] = value.ToArray();
    }

    private static long Decimal(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : throw Malformed("a sparse map that is not numbers");

    private static InvalidDataException Malformed(string what) => new($"malformed PAX header: {what}");
}
