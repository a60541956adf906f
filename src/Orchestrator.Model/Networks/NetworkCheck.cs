using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Networks;

/// <summary>Checks a stack's networks, and how its services join them.</summary>
public static class NetworkCheck
{
    public const string InterfaceAccepted = "1 to 15 letters, digits, '-', '_' or '.', but not lo, all or default";

    private const int InterfaceLengthMax = 15;

    /// <summary>Returns whether a network device may have this name. Names such as "lo", "all" and "default" have a
    /// special meaning for the kernel.</summary>
    public static bool IsInterface(string name) =>
        name.Length is > 0 and <= InterfaceLengthMax && name is not ("lo" or "all" or "default" or "." or "..")
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.');

    internal static IEnumerable<string> Of(StackSpec spec)
    {
        foreach (var network in spec.Networks.Where(n => n.Subnet.Length > 0 && !Subnet.TryParse(n.Subnet, out _)))
            yield return $"network {network.Name}: subnet is '{network.Subnet}'; it must be {Subnet.Accepted}";
        foreach (var network in spec.Networks.Where(n => n.Ipv6Subnet.Length > 0))
            if (!network.Ipv6)
                yield return $"network {network.Name}: it has an IPv6 subnet, but no IPv6; write enable_ipv6: true";
            else if (!Ipv6Subnet.TryParse(network.Ipv6Subnet, out _))
                yield return $"network {network.Name}: IPv6 subnet is '{network.Ipv6Subnet}'; it must be {Ipv6Subnet.Accepted}";
        foreach (var twice in spec.Networks.Where(n => n.Subnet.Length > 0).CountBy(n => n.Subnet).Where(c => c.Value > 1))
            yield return $"networks: subnet {twice.Key} is written {twice.Value} times; each network needs its own";
        foreach (var network in spec.Networks.Where(n => n.Id.Length > 0))
            if (NetworkNames.Error(network.Id) is { } error)
                yield return $"network {network.Name}: name {error}";
        foreach (var twice in spec.Networks.CountBy(n => NetworkNames.IdOf(spec.Name, n)).Where(c => c.Value > 1))
            yield return $"networks: {twice.Value} of them are called {twice.Key} in the cluster; list it once";
    }

    internal static IEnumerable<string> Of(StackSpec stack, ServiceSpec service)
    {
        foreach (var attachment in service.Networks)
        {
            if (stack.Networks.FirstOrDefault(n => n.Name == attachment.Network) is { } network && network.Id != attachment.NetworkId)
                yield return $"network {attachment.Network} is called '{network.Id}' in the cluster, and the service says '{attachment.NetworkId}'; "
                    + "both must say the same";
            if (attachment.InterfaceName.Length > 0 && !IsInterface(attachment.InterfaceName))
                yield return
                    $"'{attachment.InterfaceName}' is not a valid interface name; it must be {InterfaceAccepted}";
        }
        foreach (var twice in service.Networks.Where(a => a.InterfaceName.Length > 0).CountBy(a => a.InterfaceName).Where(c => c.Value > 1))
            yield return $"interface name {twice.Key} is given to {twice.Value} networks; each needs its own";
    }
}
