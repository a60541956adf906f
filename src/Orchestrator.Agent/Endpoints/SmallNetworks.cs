using System.Globalization;
using System.Net;

namespace Orchestrator.Agent.Endpoints;

/// <summary>Generates the nftables sets and rules that find the network of an address by its prefix. All /16 networks
/// share one set. Networks of each smaller size have sets of their own, which the kernel reads only for new
/// connections.</summary>
internal static class SmallNetworks
{
    private const int Largest = 17, Smallest = 29;

    /// <summary>Returns the suffix in the names of nftables sets for networks of this size, such as "24". It is empty
    /// for a /16.</summary>
    public static string Suffix(IPNetwork subnet) => subnet.PrefixLength < Largest ? "" : subnet.PrefixLength.ToString(CultureInfo.InvariantCulture);

    public static IEnumerable<ElementSet> Sets => Sizes.SelectMany(size => new ElementSet[]
    {
        new($"networks{size}", [ElementPart.Address], [ElementPart.Address]), new($"within{size}", [ElementPart.Address, ElementPart.Address]),
    });

    /// <summary>Repeats nftables rules for each prefix length that a small network can have. In the text, SIZE is
    /// replaced by the prefix length, and MASK by the netmask.</summary>
    public static string ForEach(IpVersion ip, string text) => string.Concat(Sizes.Select(size => text
        .Replace("SIZE", size.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal)
        .Replace("MASK", ip.Mask(size), StringComparison.Ordinal)));

    private static IEnumerable<int> Sizes => Enumerable.Range(Largest, Smallest - Largest + 1);
}
