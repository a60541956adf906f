using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.DockerSpecs;
using Orchestrator.Model;
using Orchestrator.Model.Specs;

namespace Orchestrator.Cli.Migrating.Comparing;

/// <summary>Describes the ports and the networks of a container and of its service.</summary>
internal sealed class NetworkFields(DockerStack origin, StackSpec stack, ServiceSpec service, DockerContainer container)
{
    // Docker chooses these at each start, or makes them from the aliases.
    private static readonly string[] Assigned =
    [
        "NetworkID", "EndpointID", "Gateway", "IPAddress", "IPPrefixLen", "IPv6Gateway", "GlobalIPv6Address",
        "GlobalIPv6PrefixLen", "MacAddress", "DNSNames", "Aliases", "Links",
    ];

    private static readonly string[] UsualOptions =
    [
        "encrypted", "com.docker.network.enable_ipv4", "com.docker.network.enable_ipv6",
        "com.docker.network.driver.overlay.vxlanid_list",
    ];

    public void AddPlanned(FieldSet fields)
    {
        foreach (var same in service.Ports.GroupBy(port => $"{port.Target}/{Ports.Name(port.Protocol)}"))
            fields.AddSet($"the port {same.Key}",
                same.Where(port => port.Published > 0).Select(port => $"{Ports.AddressOf(port)}:{port.Published}"));
        foreach (var attachment in service.Networks)
        {
            var id = NetworkNames.IdOf(stack.Name, attachment);
            var network = stack.Networks.First(each => each.Name == attachment.Network);
            // The move makes a network of the cluster with the properties of Docker's.
            fields.Add($"the network {id}",
                network.External ? Describe(FindNetwork(id)) : $"{network.Internal} {network.Ipv6}");
            AddAliases(fields, id, attachment.Aliases);
            fields.Add($"the network {id}: IPAMConfig.IPv4Address", $"\"{attachment.Address}\"", "\"\"");
            fields.Add($"the network {id}: GwPriority", $"{attachment.GatewayPriority}", "0");
        }
    }

    public void AddRunning(FieldSet fields)
    {
        foreach (var (port, bindings) in container.Ports.Entries)
            fields.AddSet($"the port {port}", bindings.Items.Select(DescribeBinding));
        foreach (var (name, endpoint) in container.Json["NetworkSettings"]["Networks"].Entries)
            if (name is not ("host" or "none"))
                AddEndpoint(fields, name, endpoint);
    }

    private static string DescribeBinding(RequestJson binding) =>
        $"{(binding["HostIp"].Text is "0.0.0.0" or "::" ? "" : binding["HostIp"].Text)}:{binding["HostPort"].Text}";

    private static string Describe(RequestJson network) =>
        $"{network["Internal"].IsTrue} {network["EnableIPv6"].IsTrue}";

    private void AddEndpoint(FieldSet fields, string name, RequestJson endpoint)
    {
        var (id, network) = (NameInCluster(name), FindNetwork(name));
        fields.Add($"the network {id}", Describe(network));
        AddAliases(fields, id, endpoint["Aliases"].Texts.Append(container.Name));
        fields.AddOthers($"the network {id}: ", endpoint, Assigned);
        fields.Add($"the network {id}: Driver", network["Driver"].Text, "bridge", "overlay");
        if (endpoint["MacAddress"].Text is var address && IsChosen(address))
            fields.Add("MacAddress", address);
        if (name != "bridge")
            fields.AddOthers($"the network {id}: ", network["Options"], UsualOptions);
    }

    // Docker's own addresses begin with 02:42. From release 28 on, they are random ones of the private ranges.
    private bool IsChosen(string address) =>
        int.TryParse(container.Machine.Info["ServerVersion"].Text.Split('.')[0], out var release) && release < 28
            ? !address.StartsWith("02:42:", StringComparison.Ordinal)
            : address is not [_, '2' or '6' or 'a' or 'e', ..];

    private string NameInCluster(string name)
    {
        if (name == "bridge")
            return $"{stack.Name}_default";
        var key = SwarmNames.WithoutStack(origin.Prefix, name);
        return key == name || service.Networks.Any(each => NetworkNames.IdOf(stack.Name, each) == name) ? name
            : $"{stack.Name}_{key}";
    }

    private RequestJson FindNetwork(string name) =>
        container.Machine.Networks.FirstOrDefault(each => each["Name"].Text == name) ?? RequestJson.Parse([]);

    private void AddAliases(FieldSet fields, string network, IEnumerable<string> aliases)
    {
        foreach (var alias in aliases.Where(alias => !IsAutomatic(alias)).Except(FindLinkNames()))
            fields.Add($"the name {alias} in the network {network}", alias);
    }

    private bool IsAutomatic(string alias) => alias == service.Name
        || container.Id.StartsWith(alias, StringComparison.Ordinal)
        || new[] { origin.Prefix, stack.Name }.Any(project => alias.Replace('_', '-')
            .StartsWith($"{project}-{service.Name}-".Replace('_', '-'), StringComparison.Ordinal));

    // Docker keeps a link at the caller, and the cluster as an alias of the service that is called.
    private IEnumerable<string> FindLinkNames() =>
        from other in origin.Containers
        from link in other.Json["NetworkSettings"]["Networks"].Entries.SelectMany(each => each.Value["Links"].Texts)
            .Concat(other.Host["Links"].Texts)
        where link.Split(':')[0].TrimStart('/') == container.Name
        select link.Split(':', '/')[^1];
}
