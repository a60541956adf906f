using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using Orchestrator.Linux.Netlink;

namespace Orchestrator.Agent.Endpoints;

/// <summary>A key in a set or map of the nftables table, written as the program nft does, such as "10.160.0.5 .
/// 2".</summary>
public readonly record struct Element(string Set, string Key)
{
    /// <summary>Returns the protocol for its name in nft.</summary>
    internal static PortProtocol ProtocolOf(string name) => name switch
    {
        "tcp" => PortProtocol.Tcp,
        "udp" => PortProtocol.Udp,
        "sctp" => PortProtocol.Sctp,
        _ => throw new ArgumentException($"\"{name}\" is no protocol that can be balanced", nameof(name)),
    };
}

/// <summary>The parts of the keys and values in nftables sets. For example, a published port has the parts protocol and
/// port.</summary>
internal enum ElementPart
{
    Address,
    Protocol,
    Port,

    /// <summary>A place in the round robin of backends, from 0.</summary>
    Turn,
}

/// <summary>The name and the types of an nftables set. If each key has a value, the set is a map. The value can also be
/// a chain, in which nftables continues with the packet.</summary>
internal sealed record ElementSet(string Name, ElementPart[] Key, ElementPart[]? Value = null, bool LeadsToChains = false)
{
    private const string Separator = " . ";

    /// <summary>True for a map from the turns of a round robin to backends.</summary>
    public bool HasTurns => Key.Contains(ElementPart.Turn);

    // Old versions of libnftables do not understand `typeof` with a verdict.
    public string Declare(IpVersion ip)
    {
        if (LeadsToChains)
            return $"map {Name} {{ type {string.Join(Separator, Key.Select(p => TypeOf(ip, p).Name))} : verdict; }}";
        return Value is null
            ? $"set {Name} {{ typeof {Types(ip, Key)}; }}"
            : $"map {Name} {{ typeof {Types(ip, Key)} : {Types(ip, Value)}; }}";
    }

    /// <summary>Declares a map straight in the kernel.</summary>
    public void AddTo(NftablesTransaction transaction, IpVersion ip) =>
        transaction.AddMap(Name, Describe(ip, Key), Describe(ip, Value!));

    /// <summary>Encodes the text of a key or value in the kernel's binary form. Each part has four bytes, except for
    /// IPv6 addresses.</summary>
    public static byte[] Encode(IpVersion ip, ElementPart[] parts, string text)
    {
        var bytes = new byte[parts.Sum(p => Length(ip, p))];
        var words = text.Split(Separator);
        for (var (i, at) = (0, 0); i < parts.Length; at += Length(ip, parts[i++]))
            Encode(parts[i], words[i], bytes.AsSpan(at, Length(ip, parts[i])));
        return bytes;
    }

    /// <summary>
    /// Replaces each address in the text by the one that the function returns. Returns null if an address has no
    /// replacement, because the function returned null for it.
    /// </summary>
    public static string? Translate(ElementPart[] parts, string text, Func<IPAddress, IPAddress?> other)
    {
        var words = text.Split(Separator);
        for (var i = 0; i < parts.Length; i++)
        {
            if (parts[i] != ElementPart.Address)
                continue;
            if (other(IPAddress.Parse(words[i])) is not { } address)
                return null;
            words[i] = address.ToString();
        }
        return string.Join(Separator, words);
    }

    private static int Length(IpVersion ip, ElementPart part) => part == ElementPart.Address ? ip.AddressLength : 4;

    private static void Encode(ElementPart part, string word, Span<byte> bytes)
    {
        if (part == ElementPart.Address)
            IPAddress.Parse(word).TryWriteBytes(bytes, out _);
        else if (part == ElementPart.Protocol)
            bytes[0] = (byte)Element.ProtocolOf(word);
        else if (part == ElementPart.Port)
            BinaryPrimitives.WriteUInt16BigEndian(bytes, ushort.Parse(word, CultureInfo.InvariantCulture));
        else
            BitConverter.TryWriteBytes(bytes, uint.Parse(word, CultureInfo.InvariantCulture));
    }

    // The number of a type tells nft how to print it. Each part of a key or value takes six bits of that number.
    private static (uint Type, uint Length) Describe(IpVersion ip, ElementPart[] parts) =>
        (parts.Aggregate(0u, (type, p) => (type << 6) | TypeOf(ip, p).Number), (uint)parts.Sum(p => Length(ip, p)));

    // A turn is described as a mark, which has the same size and byte order.
    private static (string Name, uint Number) TypeOf(IpVersion ip, ElementPart part) => part switch
    {
        ElementPart.Address => ip.IsSix ? ("ipv6_addr", 8u) : ("ipv4_addr", 7u),
        ElementPart.Protocol => ("inet_proto", 12),
        ElementPart.Port => ("inet_service", 13),
        _ => ("mark", 19),
    };

    private static string Types(IpVersion ip, ElementPart[] parts) => string.Join(Separator, parts.Select(p => p switch
    {
        ElementPart.Address => $"{ip.Name} daddr",
        ElementPart.Protocol => "meta l4proto",
        ElementPart.Port => "th dport",
        _ => "numgen inc mod 2",
    }));
}
