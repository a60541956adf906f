using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Orchestrator.Model.Specs;

/// <summary>The IPv6 prefix of a network. The IPv6 address of a container is this prefix, followed by its IPv4 address
/// in the network.</summary>
public readonly record struct Ipv6Subnet(UInt128 Start, int PrefixLength)
{
    /// <summary>Describes the subnets that <see cref="TryParse"/> accepts, for error messages.</summary>
    public const string Accepted = "an IPv6 subnet from /64 to /96 of unique local or global addresses, such as fd00:1:2:3::/64";

    // Only unique local (fc00::/7) and global (2000::/3) addresses are allowed. The other ranges have special uses,
    // such as link-local addresses, or are not assigned.
    private const int UniqueLocal = 0xFC >> 1, Global = 0x20 >> 5;

    private const int Shortest = 64, Longest = 96, Groups = 8, GroupBits = 16;

    public static bool TryParse(string text, out Ipv6Subnet subnet)
    {
        subnet = default;
        if (text.Split('/') is not [var start, var prefix] || ParseAddress(start) is not { } address
            || !int.TryParse(prefix, NumberStyles.None, CultureInfo.InvariantCulture, out var length) || length is < Shortest or > Longest)
            return false;
        subnet = new(address, length);
        return address << length == 0 && (address >> 121 == UniqueLocal || address >> 125 == Global);
    }

    /// <summary>Returns the IPv6 subnet for a network whose spec does not name one. It is a unique local subnet (RFC
    /// 4193), made from the cluster's id and the network's VXLAN id.</summary>
    public static Ipv6Subnet Of(string clusterId, uint vni)
    {
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(clusterId), digest);
        var upper = (0xFDUL << 56) | ((ulong)BinaryPrimitives.ReadUInt32BigEndian(digest) << 24) | vni;
        return new(new UInt128(upper, 0), Shortest);
    }

    public bool Contains(string address) => ParseAddress(address) is { } known && Contains(known);

    public bool Overlaps(Ipv6Subnet other) => Contains(other.Start) || other.Contains(Start);

    /// <summary>Returns the IPv6 address that belongs to an IPv4 address of the network.</summary>
    public string AddressOf(string ipv4)
    {
        var bytes = ipv4.Split('.').Select(b => byte.Parse(b, CultureInfo.InvariantCulture)).ToArray();
        var groups = GroupsOf(Start);
        return string.Create(CultureInfo.InvariantCulture, $"{Text(groups)}{(groups.Count < Longest / GroupBits ? "::" : ":")}{(bytes[0] << 8) | bytes[1]:x}:{(bytes[2] << 8) | bytes[3]:x}");
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Text(GroupsOf(Start))}::/{PrefixLength}");

    // Returns the 16-bit groups at the beginning of the address. Zero groups at their end are left out, because "::"
    // stands for them in the text.
    private static List<ushort> GroupsOf(UInt128 start)
    {
        var groups = Enumerable.Range(0, Longest / GroupBits).Select(i => (ushort)(start >> (GroupBits * (Groups - 1 - i)))).ToList();
        return groups[..(groups.FindLastIndex(g => g != 0) + 1)];
    }

    private static string Text(List<ushort> groups) => string.Join(':', groups.Select(g => g.ToString("x", CultureInfo.InvariantCulture)));

    private bool Contains(UInt128 address) => (address >> (128 - PrefixLength)) == (Start >> (128 - PrefixLength));

    internal static UInt128? ParseAddress(string text)
    {
        var halves = text.Split("::");
        var (before, after) = (ParseGroups(halves[0]), halves.Length == 2 ? ParseGroups(halves[1]) : []);
        if (before is null || after is null || halves.Length > 2 || (halves.Length == 2 ? before.Count + after.Count >= Groups : before.Count != Groups))
            return null;
        var address = UInt128.Zero;
        foreach (var group in before.Concat(Enumerable.Repeat((ushort)0, Groups - before.Count - after.Count)).Concat(after))
            address = (address << GroupBits) | group;
        return address;
    }

    private static List<ushort>? ParseGroups(string text)
    {
        var groups = new List<ushort>();
        foreach (var part in text.Length == 0 ? [] : text.Split(':'))
            if (part.Length <= 4 && ushort.TryParse(part, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var group))
                groups.Add(group);
            else
                return null;
        return groups;
    }
}
