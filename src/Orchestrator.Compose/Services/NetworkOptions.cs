using Orchestrator.Compose.Fields;

namespace Orchestrator.Compose.Services;

/// <summary>Reads the options of Docker's network drivers. They pass only if no service could tell the difference.
/// </summary>
internal static class NetworkOptions
{
    public const string Prefix = "com.docker.network.";

    public static void Read(Field item, string key, string? value)
    {
        var isOn = value?.ToLowerInvariant() is "true" or "t" or "1";
        var remedy = key[Prefix.Length..] switch
        {
            "bridge.name" or "bridge.default_bridge" or "driver.overlay.vxlanid_list" => null,
            "bridge.enable_icc" => isOn ? null : "to keep services apart, write `x-orc-allow` at each of them",
            "bridge.enable_ip_masquerade" => isOn ? null : "to close the way out, write `internal: true`",
            "container_iface_prefix" => "write `interface_name` at the network of each service",
            "enable_ipv6" => "write `enable_ipv6` at the network",
            _ => "leave it out",
        };
        if (remedy is null)
            item.Warn("has no effect: only Docker's network drivers use this option");
        else
            item.RefuseKey($"the option \"{key}\" is not supported: {remedy}");
    }
}
