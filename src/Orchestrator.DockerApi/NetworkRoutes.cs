using System.Net;
using System.Text.Json.Nodes;
using Orchestrator.Display;
using Orchestrator.DockerApi.Containers;
using Orchestrator.DockerApi.Swarm;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine.Networks;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi;

/// <summary>Serves the bridge networks of this machine, and the cluster's networks as overlay networks.</summary>
internal sealed class NetworkRoutes(MachineUseCases machine, SwarmAccess swarm)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("GET /networks", ListAsync, RouteAccess.OwnStack),
        new("GET /networks/*", InspectAsync, RouteAccess.OwnStack),
        new("POST /networks/create", CreateAsync), new("POST /networks/prune", PruneAsync),
        new("POST /networks/*/connect", ConnectAsync), new("POST /networks/*/disconnect", DisconnectAsync),
        new("DELETE /networks/*", call => call.AnswerAfterAsync(RemoveAsync(call))),
    ];

    private List<NetworkView> Visible(DockerCall call)
    {
        var own = call.Rights.OnlyStack is not { } stack ? null
            : machine.Containers.List(false, [], stack).SelectMany(container => container.Addresses.Keys).ToHashSet();
        var scope = call.Name == "host" ? "" : call.Query["scope"];
        return [.. machine.Networks.List()
            .Where(n => own?.Contains(n.Key) != false && (scope.Length == 0 || scope == ScopeOf(n)))];
    }

    private NetworkView Find(DockerCall call) =>
        NameSearch.Find(Visible(call), call.Name, n => n.Id, n => n.Name, "network");

    private async Task ListAsync(DockerCall call)
    {
        if (call.Query.Filters is [var only] && only.Split('=', 3) is ["label", SwarmNames.StackLabel, var stack]
            && swarm.Find(call) is not null)
            await OpenOverlays(call).AwaitRemovedStackAsync(stack);
        call.Query.CheckSwitchFilter("dangling", "invalid value for filter 'dangling'");
        call.Query.CheckFilter(
            "type", ["builtin", "custom"], type => DockerException.Failed($"invalid filter: 'type'='{type}'"));
        var filters =
            new LocalFilters(call.Query.Filters, "name", "id", "label", "driver", "scope", "type", "dangling");
        var found = Visible(call).Where(n => filters.Name(n.Name) && filters.Labels(n.Settings.Labels)
            && filters.Any("id", id => n.Id.StartsWith(id, StringComparison.Ordinal))
            && filters.Any("driver", driver => driver == n.Driver) && filters.Any("scope", scope => scope == ScopeOf(n))
            && filters.Any("type", type => type == (n.IsPredefined ? "builtin" : "custom"))
            && filters.Any("dangling", d =>
                ImageFilter.IsTrue(d) == (!n.IsPredefined && machine.Networks.UsersOf(n) is [])));
        await call.AnswerAsync(Json.List(found, network => Show(network, [])));
    }

    private Task InspectAsync(DockerCall call)
    {
        call.Query.CheckSwitch("verbose");
        return call.AnswerAsync(Show(Find(call), machine.Containers.List(false, [], call.Rights.OnlyStack)));
    }

    private async Task CreateAsync(DockerCall call)
    {
        var body = await call.ReadAsync();
        NetworkChecks.CheckNew(body.Peek());
        body.Ignore("CheckDuplicate", "Attachable", "Scope", "EnableIPv4");
        var range = body["IPAM"]["Config"].Items is [var first, ..] ? first : RequestJson.Parse([]);
        var wanted = new BridgeNetwork
        {
            Name = body["Name"].Text, Subnet = range["Subnet"].Text, Internal = body["Internal"].IsTrue,
            Labels = { body["Labels"].Map },
        };
        var id = body["Driver"].Text == "overlay" ? await CreateOverlayAsync(call, body, wanted)
            : await CreateBridgeAsync(body, wanted, range);
        await call.AnswerAsync(new JsonObject { ["Id"] = id, ["Warning"] = "" }, HttpStatusCode.Created);
    }

    // The CLI does not print the warning of this call, so unsupported settings are refused.
    private async Task<string> CreateBridgeAsync(RequestJson body, BridgeNetwork wanted, RequestJson range)
    {
        var gateway = range["Gateway"].Text;
        (wanted.IpRange, wanted.Attachable) = (range["IPRange"].Text, body["Attachable"].IsTrue);
        BridgeOptions.Read(body["Options"], wanted);
        body.RefuseUnread();
        return (await machine.Networks.CreateAsync(wanted, gateway)).Id;
    }

    private Task<string> CreateOverlayAsync(DockerCall call, RequestJson body, BridgeNetwork wanted)
    {
        var network = new NetworkSpec
        {
            Id = wanted.Name, Subnet = wanted.Subnet, Internal = wanted.Internal, Labels = { wanted.Labels },
            Encrypted = body["Options"]["encrypted"] is { Exists: true, Text: not "false" },
            Ipv6 = body["EnableIPv6"].IsTrue, Attachable = body["Attachable"].IsTrue,
        };
        var overlays = OpenOverlays(call);
        body.RefuseUnread();
        return overlays.CreateAsync(network);
    }

    private OverlayNetworks OpenOverlays(DockerCall call) =>
        new(machine.Networks, swarm.Open(call, HttpStatusCode.Forbidden), call.Left);

    private async Task RemoveAsync(DockerCall call)
    {
        var network = Find(call);
        if (network.IsPredefined)
            throw DockerException.Forbidden($"{network.Name} is a pre-defined network and cannot be removed");
        await (network.OfCluster is { } overlay ? OpenOverlays(call).RemoveAsync(overlay)
            : machine.Networks.RemoveAsync(network));
    }

    private async Task PruneAsync(DockerCall call) => await call.AnswerAsync(
        Json.One("NetworksDeleted", Json.List(await machine.Networks.PruneAsync(call.Query.Filters))));

    private async Task ConnectAsync(DockerCall call)
    {
        var (body, network) = (await call.ReadAsync(), Find(call));
        var (container, endpoint) =
            (machine.FindLocal(body["Container"].Text), CreateRequest.ReadEndpoint(body["EndpointConfig"]));
        body.RefuseUnread();
        NetworkChecks.CheckJoining(container, network);
        if (container.Addresses.ContainsKey(network.Key))
            throw DockerException.Forbidden(
                $"endpoint with name {container.Name} already exists in network {network.Name}");
        if (!endpoint.Equals(container.Spec.Endpoints.GetValueOrDefault(network.Key)))
            await machine.Lifecycle.ConnectAsync(container.Id, network.Key, endpoint);
    }

    private async Task DisconnectAsync(DockerCall call)
    {
        var (container, network) = (machine.FindLocal((await call.ReadAsync())["Container"].Text), Find(call));
        NetworkChecks.CheckIsNotHost(network);
        if (container.Addresses.Count > 0 && !container.Addresses.ContainsKey(network.Key))
            throw DockerException.Failed($"container {container.Id} is not connected to network {network.Name}");
        await machine.Lifecycle.DisconnectAsync(container.Id, network.Name);
    }

    private static string ScopeOf(NetworkView network) => network.OfCluster is null ? "local" : "swarm";

    private static JsonObject Show(NetworkView network, IEnumerable<LocalContainer> containers) => new()
    {
        ["Name"] = network.Name, ["Id"] = network.Id, ["Created"] = DockerJson.Time(network.Settings.CreatedMs),
        ["Scope"] = ScopeOf(network), ["Driver"] = network.Driver, ["Internal"] = network.Settings.Internal,
        ["EnableIPv4"] = true, ["EnableIPv6"] = network.OfCluster is { Ipv6Subnet.Length: > 0 }, ["Ingress"] = false,
        ["Attachable"] = network.OfCluster?.Attachable ?? network.Settings.Attachable,
        ["Labels"] = DockerJson.Map(network.Settings.Labels),
        ["Options"] = network.OfCluster is { Encrypted: true } ? Json.One("encrypted", "")
            : DockerJson.Map(network.Settings.Options),
        ["IPAM"] = new JsonObject
        {
            ["Driver"] = "default",
            ["Config"] = network.Settings.Subnet.Length == 0 ? [] : new JsonArray(ShowRange(network)),
        },
        ["Containers"] = Json.Map(containers.Where(c => c.Addresses.ContainsKey(network.Key)), c => c.Id, c =>
            Show(c, network)),
    };

    private static JsonObject ShowRange(NetworkView network) =>
        new JsonObject { ["Subnet"] = network.Settings.Subnet, ["Gateway"] = network.Gateway }
            .With(network.Settings.IpRange.Length == 0 ? [] : Json.One("IPRange", network.Settings.IpRange));

    private static JsonObject Show(LocalContainer container, NetworkView network) => new()
    {
        ["Name"] = container.Name, ["IPv6Address"] = "",
        ["EndpointID"] = ContainerJson.EndpointIdOf(container, network.Key),
        ["MacAddress"] = $"{Addressing.ContainerMac(IPAddress.Parse(container.Addresses[network.Key]))}",
        ["IPv4Address"] = $"{container.Addresses[network.Key]}/{network.Settings.Subnet.Split('/')[^1]}",
    };
}
