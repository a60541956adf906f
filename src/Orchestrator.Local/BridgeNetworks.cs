using System.Net;
using Google.Protobuf;
using Orchestrator.Engine.Networks;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Local;

/// <summary>Stores the networks that users have created on this machine alone.</summary>
internal sealed class BridgeNetworks(string path)
{
    private const string Prefix = MachineNetwork.Prefix;

    private volatile BridgeNetworkList _list =
        File.Exists(path) ? BridgeNetworkList.Parser.ParseFrom(File.ReadAllBytes(path)) : new();

    public IReadOnlyList<BridgeNetwork> All => _list.Networks;

    /// <summary>Returns the name under which plans and stored containers know the network.</summary>
    public static string KeyOf(BridgeNetwork network) => Prefix + network.Name;

    public static bool IsKey(string network) => network.StartsWith(Prefix, StringComparison.Ordinal);

    public static ClusterNetwork PlanOf(BridgeNetwork network)
    {
        var plan = MachineNetwork.Plan(KeyOf(network), network.Vni, IPNetwork.Parse(network.Subnet), network.Internal);
        return plan with
        {
            Pool = network.IpRange.Length == 0 ? null : IPNetwork.Parse(network.IpRange),
            MtuLimit = network.Mtu > 0 ? network.Mtu : null,
        };
    }

    /// <summary>Returns the name that users see for a network of any kind.</summary>
    public static string NameOf(string key) =>
        IsKey(key) ? key[Prefix.Length..] : key is "" or "default" or MachineNetwork.Id ? "bridge" : key;

    /// <summary>Returns the key if a bridge network has this name, and otherwise the name itself.</summary>
    public string Resolve(string name) => All.Any(network => network.Name == name) ? Prefix + name : name;

    public void Save(IEnumerable<BridgeNetwork> networks)
    {
        var list = new BridgeNetworkList { Networks = { networks } };
        AtomicFile.Write(path, list.ToByteArray());
        _list = list;
    }
}
