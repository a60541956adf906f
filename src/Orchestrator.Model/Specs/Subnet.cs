using System.Buffers.Binary;
using System.Globalization;

namespace Orchestrator.Model.Specs;

/// <summary>The addresses of a cluster network. The first ones are the virtual IPs of services. The rest is divided
/// into shares: ranges of equal size for the containers of a node. In a /16, the share with number k is a /24 that
/// always belongs to the node with number k (16 to 255). In a smaller subnet, nodes get shares when they need them
/// (<see cref="NetworkShare"/>).</summary>
public readonly record struct Subnet(uint Start, int PrefixLength = Subnet.Widest)
{
    public const int Widest = 16, Narrowest = 26;

    private const uint Ten = 10u << 24, FirstVirtual = 2, ShareLeast = 8, VirtualUsually = 64;

    /// <summary>Describes the subnets that <see cref="TryParse"/> accepts, for error messages.</summary>
    public const string Accepted = "an IPv4 subnet from /16 to /26, such as 10.50.0.0/16 or 172.28.0.0/24";

    /// <summary>The subnets for networks whose spec does not name one, in the order in which they are assigned:
    /// 10.160.0.0/16 to 10.255.0.0/16. When these are used up, the /20s from 10.132.0.0 to 10.159.240.0
    /// follow.</summary>
    public static IEnumerable<Subnet> Pool => Enumerable.Range(160, 96).Select(second => new Subnet(Ten | ((uint)second << 16)))
        .Concat(Enumerable.Range(132 << 4, 28 << 4).Select(part => new Subnet(Ten | ((uint)part << 12), 20)));

    /// <summary>True for a /16, the largest subnet. It has a share for each node number from 16 to 255, so a node's
    /// number can also be that of its share.</summary>
    public bool IsWhole => PrefixLength == Widest;

    public uint Size => 1u << (32 - PrefixLength);

    /// <summary>The number of addresses that a node itself uses at the beginning of its first share (address range).
    /// Its containers do not get them.</summary>
    public int KeptByNode => IsWhole ? 3 : 1;

    public int ShareSize => (int)Math.Max(ShareLeast, Size >> 8);

    /// <summary>The number of the first share (address range) that a node can get. It is not 0, because the virtual IPs
    /// are at the start of the subnet, where shares are counted from.</summary>
    public int FirstShare => (int)VirtualSize / ShareSize;

    public int ShareCount => ((int)Size / ShareSize) - FirstShare;

    /// <summary>The network address. No container gets it.</summary>
    public string First => Dotted(Start);

    /// <summary>Docker uses this address for the gateway, and programs may rely on that. So no container gets
    /// it.</summary>
    public string Gateway => Dotted(Start + 1);

    /// <summary>The broadcast address.</summary>
    public string Last => Dotted(Start + Size - 1);

    public int VirtualIpCount => (int)VirtualSize - 3;

    private uint VirtualSize => Math.Max(Size / 16, Math.Min(Size / 4, VirtualUsually));

    public static bool TryParse(string text, out Subnet subnet) => TryRead(text, Widest, Narrowest, out subnet);

    /// <summary>Returns the subnet of an accepted size that contains the first address of the given one. Returns null
    /// if the text is no subnet from /8 to /30.</summary>
    public static Subnet? FindNearest(string text)
    {
        if (!TryRead(text, 8, 30, out var given))
            return null;
        var length = Math.Clamp(given.PrefixLength, Widest, Narrowest);
        return new(given.Start & (uint.MaxValue << (32 - length)), length);
    }

    internal static bool TryRead(string text, int widest, int narrowest, out Subnet subnet)
    {
        subnet = default;
        var slash = text.IndexOf('/');
        if (slash < 0 || ParseAddress(text.AsSpan(0, slash)) is not { } address
            || !int.TryParse(text.AsSpan(slash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var length)
            || length < widest || length > narrowest)
            return false;
        subnet = new(address, length);
        return (address & (subnet.Size - 1)) == 0 && HasPlainNumbers(text);
    }

    // .NET also parses numbers with zeros before them, or with null characters after them.
    private static bool HasPlainNumbers(ReadOnlySpan<char> text)
    {
        foreach (var number in text.SplitAny("./"))
            if (text[number] is ['0', _, ..] or [.., '\0'])
                return false;
        return true;
    }

    /// <summary>Returns whether the network's subnet is a /16. This is faster than <see cref="Of"/>, because the subnet
    /// is not parsed.</summary>
    public static bool IsWholeOf(Network network) => network.Subnet.EndsWith("/16", StringComparison.Ordinal);

    /// <summary>Returns the subnet of an existing network.</summary>
    public static Subnet Of(Network network) =>
        TryParse(network.Subnet, out var subnet) ? subnet
            : throw new InvalidOperationException($"network {network.Id}: '{network.Subnet}' is not a valid subnet");

    /// <summary>Returns the virtual IPs for services, in the order in which they are assigned.</summary>
    public IEnumerable<string> VirtualIps()
    {
        for (var i = FirstVirtual; i < FirstVirtual + VirtualIpCount; i++)
            yield return Dotted(Start + i);
    }

    /// <summary>Returns the range that contains all virtual IPs, such as "10.160.0.0/20".</summary>
    public string VirtualRange() => Text(Start, VirtualSize);

    /// <summary>
    /// Returns the addresses of a share as a range, such as "172.28.0.64/29". A share is the part of a subnet from
    /// which one node gives addresses to its containers.
    /// </summary>
    public string ShareRange(int number) => Text(Start + ((uint)number * (uint)ShareSize), (uint)ShareSize);

    /// <summary>Returns the first address of a share, which is an address range for a node. If it is the node's first
    /// share, the node itself uses this address.</summary>
    public string ShareStart(int number) => Dotted(Start + ((uint)number * (uint)ShareSize));

    /// <summary>Returns whether the address is one of the first two in a node's range (share) of a /16. They are
    /// reserved for the node, so no container gets them.</summary>
    public bool IsKeptForNodes(string address) =>
        IsWhole && ParseAddress(address) is { } known && known - Start >= VirtualSize && (known & byte.MaxValue) < 2;

    public int? ShareOf(string address) => ParseAddress(address) is { } known && Contains(known) ? (int)(known - Start) / ShareSize : null;

    /// <summary>Returns whether the address is in the range from which the cluster assigns virtual IPs.</summary>
    public bool IsInVirtualRange(string address) =>
        ParseAddress(address) is { } known && Contains(known) && known - Start < VirtualSize;

    public bool Contains(string address) => ParseAddress(address) is { } known && Contains(known);

    public bool Overlaps(Subnet other) => Contains(other.Start) || other.Contains(Start);

    public override string ToString() => Text(Start, Size);

    private bool Contains(uint address) => (address & ~(Size - 1)) == Start;

    private static uint? ParseAddress(ReadOnlySpan<char> text)
    {
        Span<Range> parts = stackalloc Range[5];
        Span<byte> bytes = stackalloc byte[4];
        if (text.Split(parts, '.') != 4)
            return null;
        for (var i = 0; i < 4; i++)
            if (!byte.TryParse(text[parts[i]], NumberStyles.None, CultureInfo.InvariantCulture, out bytes[i]))
                return null;
        return BinaryPrimitives.ReadUInt32BigEndian(bytes);
    }

    private static string Text(uint start, uint size) => string.Create(CultureInfo.InvariantCulture, $"{Dotted(start)}/{32 - int.Log2((int)size)}");

    private static string Dotted(uint address) =>
        string.Create(CultureInfo.InvariantCulture, $"{address >> 24}.{(address >> 16) & 255}.{(address >> 8) & 255}.{address & 255}");
}
