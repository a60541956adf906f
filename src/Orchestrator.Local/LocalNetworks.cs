using System.Net;
using Orchestrator.Engine;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;

namespace Orchestrator.Local;

/// <summary>Checks the networks that a local container may join: the machine's own, and those of the cluster that allow
/// it.</summary>
internal static class LocalNetworks
{
    /// <summary>Returns whether the value of `--network` names networks, and not the host's or another container's
    /// namespace or none at all.</summary>
    public static bool AreJoined(string network) =>
        network is not ("host" or "none") && !network.StartsWith("container:", StringComparison.Ordinal);

    public static IReadOnlyList<NetworkJoin> Of(LocalSpec spec) =>
    [
        .. spec.MoreNetworks.Prepend(spec.Network).Where(AreJoined).DistinctBy(IdOf)
            .Select(network => JoinOf(network, spec.Endpoints.GetValueOrDefault(network))),
    ];

    /// <summary>A container that has left its last network can join again, but one that never had any cannot.</summary>
    public static bool CanJoin(LocalSpec spec) => AreJoined(spec.Network) || spec.HasLeftNetworks;

    public static void Join(LocalSpec spec, string network, LocalEndpoint endpoint)
    {
        spec.Endpoints[network] = endpoint;
        if (spec.HasLeftNetworks)
            (spec.Network, spec.HasLeftNetworks) = (network, false);
        else
            spec.MoreNetworks.Add(network);
    }

    public static void Leave(LocalSpec spec, string id)
    {
        var others = spec.MoreNetworks.Prepend(spec.Network).Where(network => IdOf(network) != id).ToList();
        (spec.Network, spec.HasLeftNetworks) = (others.FirstOrDefault("none"), others.Count == 0);
        spec.MoreNetworks.Clear();
        spec.MoreNetworks.Add(others.Skip(1));
        spec.Endpoints.Keys.Except(others).ToList().ForEach(left => spec.Endpoints.Remove(left));
    }

    public static NetworkJoin JoinOf(string network, LocalEndpoint? endpoint) =>
        new(IdOf(network)) { Address = endpoint is { Address.Length: > 0 } ? IPAddress.Parse(endpoint.Address) : null };

    /// <summary>Lists the further DNS names of a container on one of its networks.</summary>
    public static IEnumerable<string> AliasesOf(LocalRecord record, string id)
    {
        string[] aliases =
        [
            record.Id[..12], .. record.Spec.NetworkAliases,
            .. record.Spec.Endpoints.Where(endpoint => IdOf(endpoint.Key) == id).SelectMany(e => e.Value.Aliases),
        ];
        return !BridgeNetworks.IsKey(id) ? aliases
            : aliases.Append(record.Name).Append(record.Spec.Container.Hostname).Where(name => name.Length > 0)
                .SelectMany(name => new[] { name, $"{name}.{BridgeNetworks.NameOf(id)}" });
    }

    /// <summary>Returns the names of linked containers by their aliases, both in lower case as DNS has them.</summary>
    public static Dictionary<string, string> LinksOf(LocalSpec spec) => spec.Endpoints.Values.SelectMany(e => e.Links)
        .Select(link => (Alias: link.Key.ToLowerInvariant(), Name: link.Value.ToLowerInvariant()))
        .DistinctBy(link => link.Alias).ToDictionary();

    /// <summary>On the default network, --dns replaces the agent's DNS server, as in Docker. Elsewhere that server
    /// forwards to the chosen ones, because the container must find its neighbours.</summary>
    public static bool NeedsOwnDns(LocalSpec spec) =>
        Of(spec).Any(join => join.NetworkId != MachineNetwork.Id) || LinksOf(spec).Count > 0;

    public static void CheckAddress(string name, LocalEndpoint? endpoint, IDataPlane dataPlane)
    {
        if (endpoint is not { Address: { Length: > 0 } text })
            return;
        var network = dataPlane.Networks.Networks.FirstOrDefault(n =>
            n.Network.Id == name && BridgeNetworks.IsKey(name))
            ?? throw LocalRefusal.Invalid($"address {text}: only user defined bridge networks have chosen addresses")
                .Because(RefusalCause.BadEndpoint, BridgeNetworks.NameOf(name));
        var subnet = network.Network.Subnet;
        if (!IPAddress.TryParse(text, out var address) || !subnet.Contains(address)
            || address.Equals(network.Gateway) || address.Equals(subnet.BaseAddress))
            throw LocalRefusal.Invalid($"invalid address {text}: expected one of {subnet} after {network.Gateway}")
                .Because(RefusalCause.BadEndpoint, BridgeNetworks.NameOf(name));
    }

    public static string IdOf(string network) => network is "" or "bridge" or "default" ? MachineNetwork.Id : network;

    /// <exception cref="LocalRefusal">The container cannot join the network. The message says why.</exception>
    public static void Check(string name, IDataPlane dataPlane)
    {
        var id = IdOf(name);
        if (id == MachineNetwork.Id)
            return;
        if (BridgeNetworks.IsKey(id) && dataPlane.Networks.Networks.Any(n => n.Network.Id == id))
            return;
        if (BridgeNetworks.IsKey(id))
            throw LocalRefusal.NotFound($"network {BridgeNetworks.NameOf(id)} not found on this machine");
        if (dataPlane.ClusterNetworks.FirstOrDefault(n => n.Id == id) is not { } network)
            throw LocalRefusal.NotFound(
                $"network \"{name}\": the cluster has none of this name; expected bridge, host, none, container:NAME, "
                + "or one that `orc network ls` shows");
        if (!network.Attachable)
            throw LocalRefusal.Conflict($"network {name} is for the services of stack {network.Stack} alone; "
                + "write attachable: true under it in the compose file");
        if (dataPlane.Networks.Networks.All(n => n.Network.Id != id))
            throw LocalRefusal.Conflict($"network {name} is full: no address is left for this node");
    }
}
