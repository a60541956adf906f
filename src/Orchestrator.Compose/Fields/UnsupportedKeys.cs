namespace Orchestrator.Compose.Fields;

/// <summary>Keys of the Compose specification that are not supported. The value is the advice that the error message
/// gives.</summary>
internal static class UnsupportedKeys
{
    private const string MacAddress = "the node chooses the MAC address of each container; leave it out";

    public static Dictionary<string, string> Stack { get; } = new()
    {
        ["models"] = "run the model as a service",
    };

    public static Dictionary<string, string> ServiceNetwork { get; } = new()
    {
        ["ipv6_address"] = "the IPv6 address of a service follows from its `ipv4_address`; leave it out",
        ["link_local_ips"] = "use the service's name",
        ["mac_address"] = MacAddress,
        ["driver_opts"] = "leave it out",
    };

    public static Dictionary<string, string> Resources { get; } = new()
    {
        ["devices"] = "it belongs under reservations",
        ["generic_resources"] = "it belongs under reservations",
        ["pids"] = "it belongs under limits",
    };

    public static Dictionary<string, string> Service { get; } = new()
    {
        ["cgroup_parent"] = "the agent chooses the cgroup of its containers; leave it out",
        ["credential_spec"] = "it is only for Windows; leave it out",
        ["mac_address"] = MacAddress,
        ["models"] = "run the model as a service",
        ["provider"] = "run it as a service with an image",
        ["storage_opt"] = "containers share the disk of their node; leave it out",
        ["use_api_socket"] = "mount the socket that the program needs, by `type: bind` under `volumes`",
    };
}
