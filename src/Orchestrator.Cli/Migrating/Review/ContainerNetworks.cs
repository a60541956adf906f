using System.Text.Json.Nodes;
using Orchestrator.Cli.Migrating.Docker;
using Orchestrator.DockerSpecs;
using static Orchestrator.DockerSpecs.ComposeValues;

namespace Orchestrator.Cli.Migrating.Review;

/// <summary>Writes the ports, networks and names of a container as keys of a service.</summary>
/// <param name="host">The container's HostConfig.</param>
internal sealed class ContainerNetworks(StackDraft draft, Workload workload, RequestJson host)
{
    private readonly DockerContainer _container = workload.Present[0];

    public JsonObject Write()
    {
        var mode = host["NetworkMode"].Text;
        var names = Section(
            ("dns", Words(host["Dns"])), ("dns_search", Words(host["DnsSearch"])),
                ("dns_opt", Words(host["DnsOptions"])),
            ("extra_hosts", Words(host["ExtraHosts"]))) ?? [];
        if (mode is "host" or "none" || mode.StartsWith("container:", StringComparison.Ordinal))
            return names.With(Json.One("network_mode", WriteOwner(draft.Stack, mode)));
        return names.With(Section(
            ("ports", Json.List(FindPorts().Distinct())), ("links", Json.List(host["Links"].Texts.Select(WriteLink))),
            ("networks", WriteNetworks())) ?? []);
    }

    public static JsonNode? WriteOwner(DockerStack stack, string mode) =>
        mode.Length > 0 ? stack.NameOwner(mode) : null;

    // Clients know the port that Docker has chosen, so it stays.
    private IEnumerable<string> FindPorts() => _container.Ports.Entries.SelectMany(WritePorts);

    // Docker also shows 0.0.0.0 for a port that was given no address. Only a written one means a single family.
    private IEnumerable<string> WritePorts((string Name, RequestJson Value) port) =>
        from binding in port.Value.Items
        let number = binding["HostPort"].Text is { Length: > 0 } chosen ? chosen : "0"
        let address = binding["HostIp"].Text switch
        {
            "" => "",
            "0.0.0.0" or "::" when !_container.Host["PortBindings"][port.Name].Items
                .Any(written => written["HostIp"].Text == binding["HostIp"].Text) => "",
            var one => one.Contains(':') ? $"[{one}]:" : $"{one}:",
        }
        select $"{address}{number}:{port.Name.Replace("/tcp", "", StringComparison.Ordinal)}";

    // Docker shows a link as "/db:/web/alias".
    private static string WriteLink(string link) => $"{link.Split(':')[0].TrimStart('/')}:{link.Split('/')[^1]}";

    private JsonObject WriteNetworks()
    {
        var networks = new JsonObject();
        foreach (var (name, endpoint) in _container.Json["NetworkSettings"]["Networks"].Entries)
        {
            var network = _container.Machine.Networks.FirstOrDefault(each => each["Name"].Text == name);
            var aliases = endpoint["Aliases"].Texts.Concat(workload.Present.Count == 1 ? [_container.Name] : [])
                .Concat(FindLinkNames(name)).Where(IsOwnAlias).Distinct();
            networks[name == "bridge" || network is null ? "default" : draft.AddNetwork(network)] =
                Section(("aliases", Json.List(aliases.Select(Escape)))) ?? [];
            if (network?["Driver"].Text is "macvlan" or "ipvlan")
                draft.Notes.Add(
                    $"service {workload.Name}: network {name} will not be part of the machine's own network");
        }
        return networks;
    }

    private IEnumerable<string> FindLinkNames(string network) =>
        from other in draft.Stack.Containers
        from endpoint in other.Json["NetworkSettings"]["Networks"].Entries
        where endpoint.Name == network
        from link in endpoint.Value["Links"].Texts
        where link.Split(':')[0] == _container.Name
        select link.Split(':')[^1];

    // The cluster gives each service the names that Compose makes.
    private bool IsOwnAlias(string alias) => alias != workload.Name
        && !_container.Id.StartsWith(alias, StringComparison.Ordinal)
        && !alias.Replace('_', '-').StartsWith(
            $"{draft.Stack.Name}-{workload.Name}-".Replace('_', '-'), StringComparison.Ordinal);
}
