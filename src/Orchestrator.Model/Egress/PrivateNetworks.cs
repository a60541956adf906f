namespace Orchestrator.Model.Egress;

/// <summary>The addresses that are no part of the internet.</summary>
public static class PrivateNetworks
{
    // The single address is a service that Azure offers only to its own machines.
    private const string Ipv4 = "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 168.63.129.16 169.254.0.0/16 "
        + "172.16.0.0/12 192.0.0.0/24 192.168.0.0/16 198.18.0.0/15 224.0.0.0/3";

    // Only 2000::/3 is public. Within it, Teredo and 6to4 can lead to any address of IPv4.
    private const string Ipv6 = "::/3 2001::/32 2002::/16 4000::/2 8000::/1";

    public static IReadOnlyList<AddressBlock> All { get; } =
        [.. $"{Ipv4} {Ipv6}".Split(' ').Select(text => AddressBlock.Parse(text)!.Value)];

    public static bool Contain(AddressBlock network) => All.Any(each => each.Contains(network));

    public static bool Overlap(AddressBlock network) => Contain(network) || All.Any(network.Contains);
}
