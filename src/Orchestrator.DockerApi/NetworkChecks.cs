using System.Net;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi;

/// <summary>Refuses the requests about networks that Docker refuses, with its status and words.</summary>
internal static class NetworkChecks
{
    public static void CheckNew(RequestJson body)
    {
        var driver = body["Driver"].Text;
        if (body["Name"].Text is ("default" or "bridge" or "host" or "none") and var name)
            throw DockerException.Forbidden($"operation is not permitted on predefined {name} network");
        if (driver is "host" or "null")
            throw DockerException.Forbidden($"only one instance of \"{driver}\" network is allowed");
        if (driver is not ("" or "bridge" or "overlay"))
            throw DockerException.NoPlugin(driver, "expected the driver bridge or overlay");
        if (body["IPAM"]["Driver"].Text is not ("" or "default") and var addresses)
            throw DockerException.NoPlugin(addresses, "expected the IPAM driver default");
        if (body["ConfigFrom"]["Network"].Text is [_, ..] source)
            throw DockerException.NotFound($"configuration network \"{source}\" does not exist; leave ConfigFrom out");
        if (driver != "overlay" && body["IPAM"]["Config"].Items.Count > 1)
            throw DockerException.Forbidden("bridge driver doesn't support multiple subnets; name one with IPv4");
        DockerException.ThrowFirst(
            from range in body["IPAM"]["Config"].Items
            let subnet = range["Subnet"].Text
            where subnet.Length > 0 && !IPNetwork.TryParse(subnet, out _)
            select $"invalid network config:\ninvalid subnet {subnet}: expected one such as 10.50.0.0/24");
    }

    public static void CheckJoining(LocalContainer container, NetworkView network)
    {
        CheckIsNotHost(network);
        if (network.Key == "none" || container.Spec is { Network: "none", HasLeftNetworks: false })
            throw DockerException.Invalid("container cannot be connected to multiple networks with one of the networks "
                + "in private (none) mode; create it again with another --network");
        if (!LocalNetworks.CanJoin(container.Spec))
            throw DockerException.Invalid("container sharing network namespace with another container or host cannot "
                + "be connected; create it again with another --network");
    }

    public static void CheckIsNotHost(NetworkView network)
    {
        if (network.Key == "host")
            throw DockerException.Invalid(
                "container cannot be disconnected from host network or connected to host network");
    }
}
