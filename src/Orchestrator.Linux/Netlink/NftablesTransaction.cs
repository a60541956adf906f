using System.Net;

namespace Orchestrator.Linux.Netlink;

/// <summary>
/// Changes one nftables table in one transaction. <see cref="Nftables"/> reads all chains and
/// sets of a table before each change. This class sends only the changes, so they take no longer in a large table.
/// </summary>
public sealed class NftablesTransaction(string table, bool ipv6 = false)
{
    private const byte Subsystem = 10;
    private const ushort GetTable = 1, NewChain = 3, DelChain = 5, NewRule = 6, DelRule = 8, NewElements = 12, GetElement = 13, DelElements = 14;
    private const ushort ListElement = 1, TableName = 1;
    private const ushort ChainTable = 1, ChainName = 3, RuleTable = 1, RuleChain = 2, RuleExpressions = 4;
    private const ushort ElementsTable = 1, ElementsSet = 2, Elements = 3, ElementKey = 1, ElementData = 2;
    private const ushort ElementTimeout = 4;
    private const ushort DataValue = 1, DataVerdict = 2, VerdictCode = 1, VerdictChain = 2;
    private const uint Goto = unchecked((uint)-4);

    // The largest number of elements in one message. They are in a single attribute, whose size is limited to 64 KiB.
    private const int ElementsMost = 400;

    private readonly List<NetlinkMessage> _messages = [];

    public NftablesFamily Family { get; init; } = ipv6 ? NftablesFamily.Ipv6 : NftablesFamily.Ipv4;

    /// <summary>
    /// Opens a netfilter socket in the network namespace of the calling thread. Callers should reuse it, because the
    /// kernel waits for all processors when such a socket is closed.
    /// </summary>
    public static NetlinkSocket OpenSocket() => new(Nftables.NetlinkFamily);

    public static bool HasTable(NetlinkSocket socket, string table, bool ipv6 = false) =>
        socket.Get(Message(ipv6, GetTable, NetlinkFlags.None).Text(TableName, table), $"table {table}", payload => payload, Errno.ENOENT) is not null;

    public static bool HasElement(NetlinkSocket socket, string table, string set, byte[] key, bool ipv6 = false) =>
        socket.Get(
            Message(ipv6, GetElement, NetlinkFlags.None).Text(ElementsTable, table).Text(ElementsSet, set)
                .Nest(Elements, list => list.Nest(ListElement, item => Write(item, new NftablesElement(key)))),
            $"element of {set}", payload => payload, Errno.ENOENT) is not null;

    /// <summary>Returns the keys of all elements of a set.</summary>
    public static IReadOnlyList<byte[]> ListKeys(NetlinkSocket socket, string table, string set, bool ipv6 = false)
    {
        var request = Message(ipv6, GetElement, NetlinkFlags.Dump).Text(ElementsTable, table).Text(ElementsSet, set);
        return [.. socket.Dump(request, $"list {set}", KeysIn).SelectMany(keys => keys)];
    }

    public void AddChain(string name) => _messages.Add(Message(NewChain, NetlinkFlags.Create).Text(ChainTable, table).Text(ChainName, name));

    public void DeleteChain(string name) => _messages.Add(Message(DelChain, NetlinkFlags.None).Text(ChainTable, table).Text(ChainName, name));

    /// <summary>Removes all rules of the chain.</summary>
    public void ClearChain(string name) => _messages.Add(Message(DelRule, NetlinkFlags.None).Text(RuleTable, table).Text(RuleChain, name));

    public void AddRule(string chain, NftablesRule rule) => _messages.Add(
        Message(NewRule, NetlinkFlags.Create | NetlinkFlags.Append).Text(RuleTable, table).Text(RuleChain, chain).Nest(RuleExpressions, rule.Write));

    public void AddMap(string name, (uint Type, uint Length) key, (uint Type, uint Length) value)
    {
        const ushort newSet = 9, setName = 2, flags = 3, keyType = 4, keyLength = 5, valueType = 6, valueLength = 7;
        const ushort id = 10;
        const uint isMap = 8;
        _messages.Add(Message(newSet, NetlinkFlags.Create).Text(TableName, table).Text(setName, name)
            .NetworkOrder(flags, isMap).NetworkOrder(id, (uint)_messages.Count + 1)
            .NetworkOrder(keyType, key.Type).NetworkOrder(keyLength, key.Length)
            .NetworkOrder(valueType, value.Type).NetworkOrder(valueLength, value.Length));
    }

    public void AddElements(string set, IEnumerable<NftablesElement> elements) => ChangeElements(NewElements, NetlinkFlags.Create, set, elements);

    public void DeleteElements(string set, IEnumerable<NftablesElement> elements) => ChangeElements(DelElements, NetlinkFlags.None, set, elements);

    /// <summary>Sends all changes to the kernel.</summary>
    /// <returns>False if there was nothing to change.</returns>
    /// <exception cref="LinuxException">The kernel refused the transaction, and changed nothing.</exception>
    public bool Commit(NetlinkSocket socket)
    {
        if (_messages.Count == 0)
            return false;
        socket.Transact(Subsystem, _messages, $"change table {table}");
        return true;
    }

    private NetlinkMessage Message(ushort type, NetlinkFlags flags) => Message(Family, type, flags);

    private static NetlinkMessage Message(bool ipv6, ushort type, NetlinkFlags flags) =>
        Message(ipv6 ? NftablesFamily.Ipv6 : NftablesFamily.Ipv4, type, flags);

    private static NetlinkMessage Message(NftablesFamily family, ushort type, NetlinkFlags flags) =>
        new((ushort)((Subsystem << 8) | type), NetlinkFlags.Request | flags, [(byte)family, 0, 0, 0]);

    private void ChangeElements(ushort type, NetlinkFlags flags, string set, IEnumerable<NftablesElement> elements)
    {
        foreach (var some in elements.Chunk(ElementsMost))
            _messages.Add(Message(type, flags).Text(ElementsTable, table).Text(ElementsSet, set).Nest(Elements, list =>
            {
                foreach (var element in some)
                    list.Nest(ListElement, item => Write(item, element));
            }));
    }

    private static List<byte[]> KeysIn(byte[] payload)
    {
        var keys = new List<byte[]>();
        foreach (var element in new NetlinkAttributes(NetlinkAttributes.Find(payload.AsSpan(4), Elements)))
            keys.Add(NetlinkAttributes.Find(NetlinkAttributes.Find(element.Value, ElementKey), DataValue).ToArray());
        return keys;
    }

    private static void Write(NetlinkMessage item, NftablesElement element)
    {
        item.Nest(ElementKey, key => key.Bytes(DataValue, element.Key));
        if (element.TimeoutMs > 0)
            item.Bytes(ElementTimeout, BitConverter.GetBytes(IPAddress.HostToNetworkOrder(element.TimeoutMs)));
        if (element.Goto is { } chain)
            item.Nest(ElementData, data => data.Nest(DataVerdict, verdict => verdict.NetworkOrder(VerdictCode, Goto).Text(VerdictChain, chain)));
        else if (element.Value is { } value)
            item.Nest(ElementData, data => data.Bytes(DataValue, value));
    }
}

/// <summary>
/// An element of an nftables set or map. An element of a map also has a value, or a chain to continue with. Each part
/// of a key or value is padded to four bytes.
/// </summary>
public sealed record NftablesElement(byte[] Key, byte[]? Value = null, string? Goto = null)
{
    /// <summary>The time after which the kernel removes the element, or 0.</summary>
    public long TimeoutMs { get; init; }
}
