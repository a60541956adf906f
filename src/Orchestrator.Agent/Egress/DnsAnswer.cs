using System.Buffers.Binary;
using System.Net;
using System.Text;
using Orchestrator.Agent.Endpoints;

namespace Orchestrator.Agent.Egress;

/// <summary>The addresses that a name server gives for a name, and the longest of their TTLs.</summary>
internal sealed record DnsAnswer(IReadOnlyList<IPAddress> Addresses, uint TtlSeconds)
{
    private const int TypeCname = 5, AliasesMost = 16, RecordsMost = 256, NameMost = 255, RecordHeader = 10;

    private sealed record Record(string Name, int Type, uint TtlSeconds, int Start, int Length);

    /// <summary>Follows CNAME records, and ignores the records of other names. It accepts any input.</summary>
    public static DnsAnswer Read(byte[] message, string name)
    {
        var records = Records(message).ToLookup(record => record.Name, StringComparer.OrdinalIgnoreCase);
        for (var i = 0; i < AliasesMost && records[name].FirstOrDefault(r => r.Type == TypeCname) is { } alias; i++)
            name = ReadName(message, alias.Start)?.Name ?? name;
        var found = records[name]
            .Where(r => (r.Type, r.Length) is (DnsMessage.TypeA, 4) or (DnsMessage.TypeAaaa, 16)).ToList();
        return new DnsAnswer(
            [.. found.Select(r => new IPAddress(message.AsSpan(r.Start, r.Length))).Distinct()],
            found.Select(r => r.TtlSeconds).DefaultIfEmpty().Max());
    }

    private static IEnumerable<Record> Records(byte[] message)
    {
        if (ReadName(message, DnsMessage.HeaderLength) is not { } question || Number(message, 4) != 1)
            yield break;
        var at = question.End + 4;
        for (var left = Math.Min(Number(message, 6), RecordsMost); left > 0; left--)
        {
            if (ReadName(message, at) is not var (name, end) || end + RecordHeader > message.Length)
                yield break;
            var ttl = BinaryPrimitives.ReadUInt32BigEndian(message.AsSpan(end + 4));
            var record = new Record(name, Number(message, end), ttl, end + RecordHeader, Number(message, end + 8));
            at = record.Start + record.Length;
            if (at <= message.Length)
                yield return record;
        }
    }

    // A name can end in a pointer to another one. The number of steps is limited, because pointers can form a loop.
    private static (string Name, int End)? ReadName(byte[] message, int at)
    {
        var name = new StringBuilder();
        int? end = null;
        for (var step = 0; step < NameMost && name.Length <= NameMost && at < message.Length; step++)
        {
            int length = message[at];
            if (length == 0)
                return (name.ToString().TrimEnd('.'), end ?? at + 1);
            if (length >= 0xC0 && at + 1 < message.Length)
            {
                (end, at) = (end ?? at + 2, Number(message, at) & 0x3FFF);
                continue;
            }
            if (length > 63 || at + length >= message.Length)
                return null;
            name.Append(Encoding.Latin1.GetString(message, at + 1, length)).Append('.');
            at += 1 + length;
        }
        return null;
    }

    private static int Number(byte[] message, int at) => BinaryPrimitives.ReadUInt16BigEndian(message.AsSpan(at));
}
