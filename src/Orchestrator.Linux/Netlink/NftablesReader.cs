using System.Buffers.Binary;

namespace Orchestrator.Linux.Netlink;

/// <summary>Reads single objects of nftables. libnftables would read their whole table first.</summary>
public sealed class NftablesReader(NetlinkSocket socket, NftablesFamily family)
{
    // These numbers are defined in include/uapi/linux/netfilter/nf_tables.h.
    private const ushort Subsystem = 10 << 8, GetTable = 1, GetRule = 7, GetElement = 13, GetObject = 19;
    private const ushort Table = 1, Name = 2, TableHandle = 4, ObjectType = 3, ObjectData = 4, CounterPackets = 2;
    private const ushort Elements = 3, ElementKey = 1, ElementExpiration = 5, DataValue = 1;
    private const ushort GetGeneration = 16, GenerationId = 1;
    private const uint Counter = 1;

    /// <summary>Returns a number that changes with each transaction, whichever family it concerns.</summary>
    public uint ReadGeneration()
    {
        var request = Message(GetGeneration, NetlinkFlags.None);
        var answer = socket.Get(request, "read the generation of nftables", payload => payload, Errno.ENOENT)!;
        return BinaryPrimitives.ReadUInt32BigEndian(Find(answer, GenerationId));
    }

    /// <summary>Returns the handle of each table by its name. A table that is made anew gets another handle.</summary>
    public Dictionary<string, ulong> ListTables() => Dump(Message(GetTable), "list tables").ToDictionary(
        table => new NetlinkAttribute(Table, Find(table, Table)).Text, table => Number(Find(table, TableHandle)));

    public bool HasRules(string table, string chain) =>
        Dump(Message(GetRule).Text(Table, table).Text(Name, chain), $"list {chain}").Count > 0;

    /// <returns>Null if the counter does not exist.</returns>
    public ulong? FindPackets(string table, string counter)
    {
        var request = Message(GetObject, NetlinkFlags.None)
            .Text(Table, table).Text(Name, counter).NetworkOrder(ObjectType, Counter);
        var found = socket.Get(request, $"read {counter}", payload => payload, Errno.ENOENT);
        return found is null ? null : Number(NetlinkAttributes.Find(Find(found, ObjectData), CounterPackets));
    }

    /// <summary>Returns the elements with the time that each has left. A missing set has none.</summary>
    public IReadOnlyList<NftablesElement> ListElements(string table, string set)
    {
        var all = new List<NftablesElement>();
        foreach (var part in Dump(Message(GetElement).Text(Table, table).Text(Name, set), $"list {set}"))
            foreach (var element in new NetlinkAttributes(Find(part, Elements)))
            {
                var key = NetlinkAttributes.Find(NetlinkAttributes.Find(element.Value, ElementKey), DataValue);
                var leftMs = Number(NetlinkAttributes.Find(element.Value, ElementExpiration));
                all.Add(new NftablesElement(key.ToArray()) { TimeoutMs = (long)leftMs });
            }
        return all;
    }

    private static ReadOnlySpan<byte> Find(byte[] payload, ushort type) =>
        NetlinkAttributes.Find(payload.AsSpan(4), type);

    private static ulong Number(ReadOnlySpan<byte> value) =>
        value.IsEmpty ? 0 : BinaryPrimitives.ReadUInt64BigEndian(value);

    private NetlinkMessage Message(ushort type, NetlinkFlags flags = NetlinkFlags.Dump) =>
        new NetlinkMessage((ushort)(Subsystem | type), NetlinkFlags.Request | flags, [(byte)family, 0, 0, 0]);

    private IReadOnlyList<byte[]> Dump(NetlinkMessage request, string what)
    {
        try
        {
            return socket.Dump(request, what, payload => payload);
        }
        catch (LinuxException e) when (e.Errno == Errno.ENOENT)
        {
            return [];
        }
    }
}
