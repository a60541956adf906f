using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Services;

internal static class NetworkReader
{
    /// <summary>The network that a service joins if the compose file lists no networks for it.</summary>
    public const string Default = "default";

    /// <summary>Networks that Docker has on each machine. Compose files use them as external networks.</summary>
    public static readonly string[] MachineNetworks = ["host", "none", "bridge"];

    private const string PortAddressKey = "com.docker.network.bridge.host_binding_ipv4";

    private static readonly Keys<NetworkSpec> s_keys = new("a network")
    {
        { "name", (f, n) => n.Id = ReadName(f) },
        { "external", ReadExternal },
        { "driver", (_, _) => { } },
        { "driver_opts", ReadDriverOptions },
        { "internal", (f, n) => n.Internal = f.Flag() ?? false },
        { "attachable", (f, n) => n.Attachable = f.Flag() ?? false },
        { "labels", (f, n) => KeyValues.ReadLabels(f, n.Labels) },
        { "ipam", (f, n) => s_ipamKeys!.Read(f, n) },
        { "enable_ipv4", (f, _) => f.RefuseIf(f.Flag() == false, "IPv4 cannot be turned off; leave it out") },
        { "enable_ipv6", (f, n) => n.Ipv6 = f.Flag() ?? false },
    };

    private static readonly Keys<NetworkSpec> s_ipamKeys = new("ipam")
    {
        { "options", (f, _) => f.Warn("has no effect: the cluster assigns all addresses") },
        { "driver", (f, _) => f.OneOf("default") },
        { "config", ReadIpamConfig },
    };

    private static readonly Keys<NetworkSpec> s_configKeys = new("an ipam config")
    {
        { "aux_addresses", (f, _) => f.Warn("has no effect: only containers get addresses of the network") },
        { "subnet", ReadSubnet },
        { "gateway", (f, _) => f.Warn("has no effect: each node has a gateway of its own") },
        { "ip_range", (f, _) => f.Warn("has no effect: the cluster gives each node a part of the subnet") },
    };

    /// <summary>The keys that an external network may have.</summary>
    private static readonly string[] s_ofExternal = ["external", "name"];

    public static NetworkSpec Read(Field field, StackDraft draft)
    {
        var network = new NetworkSpec { Name = field.Key };
        s_keys.Read(field, network);
        foreach (var driver in field.Entries().Where(e => e is { Key: "driver", IsNull: false } && !network.External))
            driver.OneOf("overlay", "bridge");
        if (!network.External)
            ReadPortAddress(field, draft);
        if (network is { External: false, Ipv6: false, Ipv6Subnet.Length: > 0 })
            field.Refuse($"has the IPv6 subnet {network.Ipv6Subnet}, but IPv6 is off; add `enable_ipv6: true`");
        if (network.External)
        {
            network.Id = network.Id.Length > 0 ? network.Id : network.Name;
            RefuseProtections(field, network);
            network = new() { Name = network.Name, Id = network.Id, External = true };
            if (MachineNetworks.Contains(network.Id))
                draft.MachineNetworks.Add(network);
            foreach (var other in field.Entries().Where(e => !e.IsNull && !s_ofExternal.Contains(e.Key) && !e.Key.StartsWith("x-", StringComparison.Ordinal)))
                other.Warn("has no effect for an external network, which exists outside of this stack");
        }
        // `docker compose config` also writes the name of a network that has the default name, STACK_NETWORK. Ignore
        // this name, as if the key `name` were missing.
        else if (network.Id == $"{draft.Spec.Name}_{network.Name}")
            network.Id = "";
        if (network.Id.Length > 0 && !draft.MachineNetworks.Contains(network)
            && NetworkNames.Error(network.Id) is { } error)
            NameField(field).Refuse(error);
        UnkeptAddresses.Check(field, draft);
        return network;
    }

    private static void RefuseProtections(Field field, NetworkSpec external)
    {
        const string remedy = "this stack does not make an external network; set it where the network is made, such "
            + "as with `orc network create`, and leave it out here";
        field.Nearest("internal").RefuseIf(external.Internal, remedy);
        field.Nearest("driver_opts").RefuseIf(external.Encrypted, remedy);
        field.Nearest("enable_ipv6").RefuseIf(external.Ipv6, remedy);
    }

    private static void ReadExternal(Field field, NetworkSpec network)
    {
        if (!field.IsMapping)
        {
            network.External = field.Flag() ?? false;
            return;
        }
        // In compose files of version 3, external may be a mapping with the name of the network.
        network.External = true;
        foreach (var entry in field.Entries())
            if (entry.Key == "name")
                network.Id = ReadName(entry);
            else
                entry.RefuseKey("expected `external: true`, and beside it `name:` with the network's name");
    }

    private static string ReadName(Field field) => field.Text("the network's name in the whole cluster") ?? "";

    // Returns the field that names the external network: <c>name</c>, or else the network's own key.
    private static Field NameField(Field network) =>
        network.Entries().Where(e => e is { Key: "name", IsNull: false }).DefaultIfEmpty(network).First();

    private static void ReadDriverOptions(Field field, NetworkSpec network)
    {
        foreach (var (key, value, item) in KeyValues.Read(field))
        {
            if (key == "encrypted")
                ReadEncrypted(item, value, network);
            else if (key == PortAddressKey)
                continue;
            else if (key == "com.docker.network.driver.mtu")
                item.Warn("has no effect: the MTU is chosen by the network interfaces of the nodes");
            else if (key.StartsWith(NetworkOptions.Prefix, StringComparison.Ordinal))
                NetworkOptions.Read(item, key, value);
            else
                item.RefuseKey($"the option \"{key}\" is not supported: leave it out");
        }
    }

    // As in Docker, 0.0.0.0 means both families here, and :: means IPv6 alone.
    private static void ReadPortAddress(Field network, StackDraft draft)
    {
        var options = network.Entries().Where(entry => entry.Key == "driver_opts").SelectMany(KeyValues.Read);
        foreach (var (_, value, item) in options.Where(option => option.Key == PortAddressKey))
            if (PortReader.ReadHostIp(item, value ?? "") is not Ports.AllIpv4 and var address)
                draft.PortAddresses[network.Key] = address;
    }

    // Reads the driver option `encrypted`. In Docker Swarm, this key turns encryption on, whatever its value is. Here
    // the value false turns it off, because its author surely means that.
    private static void ReadEncrypted(Field field, string? value, NetworkSpec network)
    {
        network.Encrypted = value?.ToLowerInvariant() is not ("false" or "no" or "off" or "0");
        field.WarnIf(
            !network.Encrypted,
            "turns encryption off; note that Docker Swarm encrypts the network whatever the value is");
    }

    private static void ReadIpamConfig(Field field, NetworkSpec network)
    {
        foreach (var config in field.Items("a list of subnets"))
            s_configKeys.Read(config, network);
    }

    private static void ReadSubnet(Field field, NetworkSpec network)
    {
        var text = field.Text("a subnet") ?? "";
        var isIpv6 = text.Contains(':', StringComparison.Ordinal);
        if ((isIpv6 ? network.Ipv6Subnet : network.Subnet).Length > 0)
            field.Refuse(
                $"{text} is a second subnet of the same kind; a network can have one IPv4 subnet and, with "
                + "`enable_ipv6: true`, one IPv6 subnet");
        else if (isIpv6 && !Ipv6Subnet.TryParse(text, out _))
            field.Expected(Ipv6Subnet.Accepted);
        else if (isIpv6)
            network.Ipv6Subnet = text;
        else if (text.Length > 0)
            network.Subnet = ReadIpv4Subnet(field, text);
    }

    private static string ReadIpv4Subnet(Field field, string text)
    {
        if (Subnet.FindNearest(text) is not { } subnet)
        {
            field.Expected(Subnet.Accepted);
            return "";
        }
        field.WarnIf(
            subnet.ToString() != text,
            $"becomes {subnet}, because a network of the cluster needs a size from /{Subnet.Widest} to "
            + $"/{Subnet.Narrowest}; use this range where programs list trusted addresses");
        return subnet.ToString();
    }
}
