using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Orchestrator.Engine;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Local.UseCases;

/// <summary>Lists the networks of this machine, and creates and removes its bridge networks.</summary>
internal sealed class MachineNetworks(LocalTable table, TimeProvider clock)
{
    private const int BridgesMost = 250, PrefixLeast = 16, PrefixMost = 29;
    private static readonly string[] s_pools = ["172.26", "172.25", "10.132"];
    private readonly IDataPlane _plane = table.Around.DataPlane;

    public IReadOnlyList<NetworkView> List()
    {
        var present = _plane.Networks.Networks.ToDictionary(network => network.Network.Id);
        var subnet = $"{present.GetValueOrDefault(MachineNetwork.Id)?.Network.Subnet}";
        NetworkView[] all =
        [
            NetworkView.Predefined("bridge", "bridge", subnet), NetworkView.Predefined("host", "host"),
            NetworkView.Predefined("none", "null"),
            .. _plane.Bridges.All.Select(network => new NetworkView(BridgeNetworks.KeyOf(network), "bridge", network)),
            .. _plane.ClusterNetworks.Select(NetworkView.Of),
        ];
        string GatewayOf(string key) => $"{present.GetValueOrDefault(LocalNetworks.IdOf(key))?.Gateway}";
        return [.. all.Select(network => network with { Gateway = GatewayOf(network.Key) })];
    }

    public async Task<BridgeNetwork> CreateAsync(BridgeNetwork wanted, string gateway)
    {
        var made = new BridgeNetwork(wanted)
        {
            Id = RandomNumberGenerator.GetHexString(64, lowercase: true),
            CreatedMs = clock.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        await _plane.ChangeBridgesAsync(() =>
        {
            CheckName(made.Name);
            (made.Subnet, made.Vni) = ($"{ChooseSubnet(made.Subnet)}", ChooseVni());
            CheckRange(made);
            CheckGateway(made, gateway);
            _plane.Bridges.Save([.. _plane.Bridges.All, made]);
        });
        table.Around.Events.Tell("network", "create", made.Id, ("name", made.Name), ("type", "bridge"));
        return made;
    }

    public async Task RemoveAsync(NetworkView network)
    {
        await _plane.ChangeBridgesAsync(() =>
        {
            if (UsersOf(network) is [_, ..] users)
                throw LocalRefusal.Conflict(
                    $"network {network.Name} has active endpoints: {string.Join(", ", users)}; stop them first")
                    .Because(RefusalCause.NetworkInUse);
            _plane.Bridges.Save(_plane.Bridges.All.Where(other => other.Id != network.Id));
        });
        table.Around.Events.Tell("network", "destroy", network.Id, ("name", network.Name), ("type", "bridge"));
    }

    public async Task<IReadOnlyList<string>> PruneAsync(IEnumerable<string> filters)
    {
        var chosen = new LocalFilters(filters, "label", "until");
        var unused = List().Where(network => BridgeNetworks.IsKey(network.Key) && UsersOf(network) is []
            && chosen.Labels(network.Settings.Labels) && chosen.Until(network.Settings.CreatedMs, clock)).ToList();
        foreach (var network in unused)
            await RemoveAsync(network);
        return unused.ConvertAll(network => network.Name);
    }

    public IReadOnlyList<string> UsersOf(NetworkView network) =>
    [
        .. _plane.Networks.Attachments.Where(user => user.Addresses.ContainsKey(LocalNetworks.IdOf(network.Key)))
            .Select(user => table.All.FirstOrDefault(r => r.Id == user.ContainerId)?.Name ?? user.ContainerId),
    ];

    private void CheckName(string name)
    {
        if (List().Any(network => network.Name == name))
            throw new LocalRefusal(LocalRefusalKind.NameTaken, $"network with name {name} already exists");
        if (NetworkNames.Error(name) is { } error)
            throw LocalRefusal.Invalid(error).Because(RefusalCause.BadNetworkName, name);
    }

    // The cluster's networks have the identifiers above that of the machine's network.
    private uint ChooseVni() => Enumerable.Range(1, BridgesMost).Select(number => MachineNetwork.Vni - (uint)number)
        .Except(_plane.Bridges.All.Select(network => network.Vni)).FirstOrDefault() is > 0 and var free ? free
        : throw LocalRefusal.Conflict($"a machine can have {BridgesMost} bridge networks; remove unused ones");

    private IPNetwork ChooseSubnet(string wanted)
    {
        List<IPNetwork> taken =
        [
            .. List().Select(n => n.Settings.Subnet).Where(text => text.Length > 0).Select(IPNetwork.Parse),
            .. MachineNetwork.NeededRanges(_plane.Servers()),
        ];
        if (wanted.Length > 0)
            return CheckSubnet(wanted, taken);
        var routes = MachineSurroundings.Routes().ToList();
        return s_pools.SelectMany(pool => Enumerable.Range(0, 256).Select(i => IPNetwork.Parse($"{pool}.{i}.0/24")))
            .Where(subnet => !taken.Exists(other => MachineNetwork.Overlap(other, subnet)))
            .OrderBy(subnet => routes.Exists(route => MachineNetwork.Overlap(route, subnet)))
            .Take(1).ToList() is [var free] ? free
            : throw LocalRefusal.Conflict("no subnet is free on this machine; name one with --subnet");
    }

    private static IPNetwork CheckSubnet(string text, List<IPNetwork> taken)
    {
        if (!IPNetwork.TryParse(text, out var subnet) || subnet.PrefixLength is < PrefixLeast or > PrefixMost
            || subnet.BaseAddress.GetAddressBytes() is not [> 0 and < 224 and not 127, _, _, _])
            throw LocalRefusal.Invalid($"invalid subnet \"{text}\": expected IPv4, /{PrefixLeast} to /{PrefixMost}")
                .Because(RefusalCause.BadSubnet);
        return taken.FindAll(other => MachineNetwork.Overlap(other, subnet)) is [var used, ..]
            ? throw LocalRefusal.Conflict($"subnet {subnet} overlaps with {used}, which this machine uses")
                .Because(RefusalCause.SubnetInUse) : subnet;
    }

    private static void CheckRange(BridgeNetwork network)
    {
        var (text, subnet) = (network.IpRange, IPNetwork.Parse(network.Subnet));
        if (text.Length == 0)
            return;
        if (!IPNetwork.TryParse(text, out var range) || range.BaseAddress.AddressFamily != AddressFamily.InterNetwork
            || !subnet.Contains(range.BaseAddress) || range.PrefixLength < subnet.PrefixLength)
            throw LocalRefusal.Invalid($"invalid ip-range \"{text}\": expected a part of the subnet {subnet}")
                .Because(RefusalCause.BadSubnet);
        if (PartOf(network).Addresses() is [])
            throw LocalRefusal.Invalid($"ip-range {text} has no address for a container; choose a larger one")
                .Because(RefusalCause.BadSubnet);
    }

    private static NodePart PartOf(BridgeNetwork network) =>
        Addressing.PartOf(BridgeNetworks.PlanOf(network), NodeNumber.First)!;

    private static void CheckGateway(BridgeNetwork network, string gateway)
    {
        var first = PartOf(network).Gateway;
        if (gateway.Length > 0 && gateway != first.ToString())
            throw LocalRefusal.Invalid($"gateway is {gateway}; expected {first}, the first address of the subnet")
                .Because(RefusalCause.BadSubnet);
    }
}
