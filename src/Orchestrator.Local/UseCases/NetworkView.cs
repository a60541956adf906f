using System.Security.Cryptography;
using System.Text;
using Orchestrator.DockerSpecs;
using Orchestrator.Model;

namespace Orchestrator.Local.UseCases;

/// <summary>A network that containers of this machine can name.</summary>
/// <param name="Key">Names the network in a <see cref="LocalSpec"/>.</param>
/// <param name="Driver">Docker's word for its kind: bridge, overlay, host or null.</param>
/// <param name="Settings">The name, subnet and labels, for networks of all kinds.</param>
internal sealed record NetworkView(string Key, string Driver, BridgeNetwork Settings)
{
    public string Id => Settings.Id;

    public string Name => Settings.Name;

    public string Gateway { get; init; } = "";

    public Network? OfCluster { get; init; }

    public bool IsPredefined => OfCluster is null && !BridgeNetworks.IsKey(Key);

    public static NetworkView Of(Network network)
    {
        var settings = new BridgeNetwork
        {
            Id = SwarmNames.IdOf("network", network.Id), Name = network.Id, Subnet = network.Subnet,
            Internal = network.Internal, Labels = { SwarmNames.AddStackLabel(network.Labels, network.Stack) },
        };
        return new(network.Id, "overlay", settings) { OfCluster = network };
    }

    public static NetworkView Predefined(string name, string driver, string subnet = "") => new(name, driver, new()
    {
        Id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name))), Name = name, Subnet = subnet,
    });
}
