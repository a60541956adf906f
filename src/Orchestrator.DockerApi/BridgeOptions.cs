using Orchestrator.DockerApi.Wire;
using Orchestrator.Model;

namespace Orchestrator.DockerApi;

/// <summary>Reads the options of Docker's bridge driver. Those that ask for what holds anyway are accepted.</summary>
internal static class BridgeOptions
{
    private const string Prefix = "com.docker.network.", Mtu = Prefix + "driver.mtu";
    private const int MtuLeast = 68;

    private static readonly Dictionary<string, string[]> s_usual = new Dictionary<string, string[]>
    {
        [Prefix + "bridge.enable_ip_masquerade"] = ["true", "1"], [Prefix + "bridge.enable_icc"] = ["true", "1"],
        [Prefix + "bridge.host_binding_ipv4"] = ["0.0.0.0"], [Prefix + "bridge.default_bridge"] = ["false", "0"],
        [Prefix + "bridge.gateway_mode_ipv4"] = ["nat"], [Prefix + "enable_ipv4"] = ["true"],
        [Prefix + "enable_ipv6"] = ["false"], [Prefix + "container_iface_prefix"] = ["eth"],
    };

    public static void Read(RequestJson options, BridgeNetwork network)
    {
        foreach (var (name, value) in options.Entries)
        {
            if (name == Mtu)
                network.Mtu = ushort.TryParse(value.Text, out var mtu) && mtu is 0 or >= MtuLeast ? mtu
                    : throw Refuse(name, value, $"a number from {MtuLeast} to {ushort.MaxValue}");
            else if (!s_usual.TryGetValue(name, out var usual))
                throw DockerException.Invalid($"the option {name} is not supported; leave it out");
            else if (value.Text.Length > 0 && !usual.Contains(value.Text))
                throw Refuse(name, value, string.Join(" or ", usual));
            network.Options[name] = value.Text;
        }
    }

    private static DockerException Refuse(string name, RequestJson value, string expected) =>
        DockerException.Invalid($"failed to parse {name} value: {value.Text} (expected {expected})");
}
