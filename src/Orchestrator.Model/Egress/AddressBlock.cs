using System.Globalization;

namespace Orchestrator.Model.Egress;

/// <summary>An IPv4 or IPv6 network. A single address is a network with the longest prefix.</summary>
public readonly record struct AddressBlock(bool IsIpv6, UInt128 Address, int Prefix)
{
    private int Bits => IsIpv6 ? 128 : 32;

    /// <summary>The same network, without bits behind the prefix.</summary>
    public AddressBlock Masked =>
        this with { Address = Prefix == 0 ? 0 : Address >> (Bits - Prefix) << (Bits - Prefix) };

    /// <summary>Takes the 4 or 16 bytes of an address.</summary>
    public static AddressBlock Of(ReadOnlySpan<byte> address)
    {
        UInt128 value = 0;
        foreach (var part in address)
            value = (value << 8) | part;
        return new AddressBlock(address.Length == 16, value, address.Length * 8);
    }

    /// <summary>Accepts only the usual forms. Programs disagree about others, such as 010.1.</summary>
    public static AddressBlock? Parse(string text)
    {
        var parts = text.Split('/', 2);
        var isIpv6 = parts[0].Contains(':');
        var bits = isIpv6 ? 128 : 32;
        var address = isIpv6 ? Ipv6(parts[0]) : Ipv4(parts[0]);
        var prefix = parts.Length == 1 ? bits : Number(parts[1], bits);
        return address is null || prefix is null ? null : new AddressBlock(isIpv6, address.Value, prefix.Value);
    }

    public bool Contains(AddressBlock other) =>
        other.Prefix >= Prefix && (other with { Prefix = Prefix }).Masked == Masked;

    public override string ToString()
    {
        var address = Address;
        var parts = IsIpv6
            ? Enumerable.Range(0, 8).Select(i => $"{(ushort)(address >> (112 - (16 * i))):x}")
            : Enumerable.Range(0, 4).Select(i => $"{(byte)(address >> (24 - (8 * i)))}");
        return $"{string.Join(IsIpv6 ? ':' : '.', parts)}/{Prefix}";
    }

    internal static int? Number(string text, int most)
    {
        if (text.Length is 0 or > 5 || text is ['0', _, ..] || !text.All(char.IsAsciiDigit))
            return null;
        var number = int.Parse(text, CultureInfo.InvariantCulture);
        return number <= most ? number : null;
    }

    private static UInt128? Ipv4(string text) => Joined([.. text.Split('.').Select(part => Number(part, 255))], 4, 8);

    private static UInt128? Ipv6(string text)
    {
        var halves = text.Split("::", 2).Select(Groups).ToList();
        if (halves is not [var left, var right])
            return Joined(halves[0], 8, 16);
        var zeros = Enumerable.Repeat<int?>(0, Math.Max(1, 8 - left.Length - right.Length));
        return Joined([.. left, .. zeros, .. right], 8, 16);
    }

    private static int?[] Groups(string text) => text.Length == 0 ? [] : [.. text.Split(':').Select(Group)];

    private static int? Group(string text) =>
        text.Length is > 0 and <= 4 && text.All(char.IsAsciiHexDigit) ? Convert.ToInt32(text, 16) : null;

    private static UInt128? Joined(int?[] parts, int count, int bitsEach)
    {
        if (parts.Length != count || parts.Any(part => part is null))
            return null;
        return parts.Aggregate(UInt128.Zero, (value, part) => (value << bitsEach) | (uint)part!.Value);
    }
}
