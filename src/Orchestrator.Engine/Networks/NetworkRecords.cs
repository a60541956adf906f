using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Serialization;
using Orchestrator.Execution;

namespace Orchestrator.Engine.Networks;

/// <summary>The networks and addresses that this machine has saved in a file. They are saved before the kernel is
/// changed. So a restarted agent knows everything that may exist in the kernel, even after a crash.</summary>
internal sealed record NetworkRecords(
    string BootId, NetworkPlan? Plan, IReadOnlyDictionary<string, ContainerRecord> Containers, IReadOnlyDictionary<string, int> LastHosts)
{
    public static NetworkRecords Load(string path, string bootId)
    {
        var empty = new NetworkRecords(bootId, null, new Dictionary<string, ContainerRecord>(), new Dictionary<string, int>());
        if (!File.Exists(path))
            return empty;
        try
        {
            var content = File.ReadAllBytes(path);
            // Only a power failure can leave the file empty or full of zeros, because it is always replaced as a whole.
            // No container survives a power failure, so begin with no records.
            if (!content.AsSpan().ContainsAnyExcept((byte)0))
                return empty;
            var found = JsonSerializer.Deserialize(content, NetworkJson.Default.NetworkRecords) ?? empty;
            // Containers do not survive a reboot, so their addresses are free again.
            return found.BootId == bootId ? found : found with { BootId = bootId, Containers = empty.Containers };
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"{path} cannot be read ({e.Message}); with no container running it may be deleted", e);
        }
    }

    public void Save(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        AtomicFile.WriteUnflushed(path, JsonSerializer.SerializeToUtf8Bytes(this, NetworkJson.Default.NetworkRecords));
    }
}

/// <summary>The network interfaces of a container. They are called eth0, eth1 and so on, unless the user chose other
/// names.</summary>
internal sealed record ContainerRecord(IReadOnlyList<InterfaceRecord> Interfaces)
{
    /// <summary>Returns the interface of the default route, or null if all networks are internal.</summary>
    public InterfaceRecord? Outward(bool ipv6 = false) => Interfaces.Where(i => !i.Internal && (!ipv6 || i.Ipv6 is not null)).MaxBy(i => i.GatewayPriority);
}

/// <summary>An interface of a container. The record has all that is needed to remove the interface, even when its
/// network no longer exists. If <paramref name="Name"/> is null, the device is called "eth" followed by
/// <paramref name="Number"/>. If that is also null, its index in the list of interfaces is used.</summary>
internal sealed record InterfaceRecord(
    string NetworkId, uint Vni, IPNetwork Subnet, bool Internal, IPAddress Address, IPAddress Gateway, int? Number = null, string? Name = null, int GatewayPriority = 0)
{
    /// <summary>Returns the interface's MTU. It is smaller in encrypted networks, because the tunnel adds
    /// headers.</summary>
    /// <param name="ofOthers">The MTU of interfaces in networks without encryption.</param>
    public int Mtu(int ofOthers) =>
        Networks.Ipv6.MtuWith(Ipv6, Math.Min(MtuLimit ?? ofOthers, Encrypted ? ofOthers - Tunnel.Overhead : ofOthers));

    /// <inheritdoc cref="ClusterNetwork.MtuLimit"/>
    public int? MtuLimit { get; init; }

    public bool Encrypted { get; init; }

    /// <summary>The network's IPv6 prefix, like <see cref="ClusterNetwork.Ipv6"/>.</summary>
    public IPNetwork? Ipv6 { get; init; }

    /// <summary>Returns the IPv4 address and, if the network has IPv6, the IPv6 address.</summary>
    public IEnumerable<InterfaceAddress> Addresses()
    {
        yield return new(Address, Gateway, Subnet);
        if (Ipv6 is { } prefix)
            yield return new(Networks.Ipv6.Of(prefix, Address), Networks.Ipv6.Of(prefix, Gateway), Networks.Ipv6.Of(prefix, Subnet));
    }
}

/// <summary>An IPv4 or IPv6 address of an interface, with its gateway and its subnet.</summary>
internal sealed record InterfaceAddress(IPAddress Address, IPAddress Gateway, IPNetwork Subnet)
{
    public bool IsIpv6 => Address.AddressFamily == AddressFamily.InterNetworkV6;
}

[JsonSourceGenerationOptions(Converters = [typeof(IPAddressConverter), typeof(IPNetworkConverter)])]
[JsonSerializable(typeof(NetworkRecords))]
internal sealed partial class NetworkJson : JsonSerializerContext;

internal sealed class IPAddressConverter : JsonConverter<IPAddress>
{
    public override IPAddress? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        IPAddress.TryParse(reader.GetString(), out var address) ? address : throw new JsonException("not an IP address");

    public override void Write(Utf8JsonWriter writer, IPAddress value, JsonSerializerOptions options) => writer.WriteStringValue(value.ToString());
}

internal sealed class IPNetworkConverter : JsonConverter<IPNetwork>
{
    public override IPNetwork Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        IPNetwork.TryParse(reader.GetString(), out var network) ? network : throw new JsonException("not an IP network");

    public override void Write(Utf8JsonWriter writer, IPNetwork value, JsonSerializerOptions options) => writer.WriteStringValue(value.ToString());
}
