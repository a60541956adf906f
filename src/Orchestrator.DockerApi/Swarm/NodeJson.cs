using System.Text.Json.Nodes;
using Orchestrator.Display;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Swarm;

internal static class NodeJson
{
    public static string IdOf(Node node) => SwarmNames.IdOf("node", node.Id);

    public static string MachineWord(string architecture) =>
        architecture switch { "amd64" => "x86_64", "arm64" => "aarch64", _ => architecture };

    public static string RoleOf(Node node, GetClusterInfoResponse cluster) =>
        ServerOf(node, cluster) is null ? "worker" : "manager";

    public static string AvailabilityOf(Node node) => node.Availability == Availability.Drain ? "drain" : "active";

    public static string StateOf(Node node) => $"{node.Status}"["Node".Length..].ToLowerInvariant();

    /// <summary>Adds the servers without an agent. They look like drained managers, because they run nothing.</summary>
    public static List<Node> AddServers(IReadOnlyList<Node> nodes, GetClusterInfoResponse cluster) =>
    [
        .. nodes,
        .. cluster.Servers.ExceptBy(nodes.Select(node => node.Hostname), s => s.Hostname).Select(server => new Node
        {
            Id = server.Id, Hostname = server.Hostname, Availability = Availability.Drain,
            Status = IsReachable(server, cluster) ? NodeStatus.NodeReady : NodeStatus.NodeDown,
            Description = new() { Address = server.ApiAddress[..server.ApiAddress.LastIndexOf(':')], Os = "linux" },
        }),
    ];

    public static JsonObject Show(Node node, GetClusterInfoResponse cluster) =>
        SwarmObjects.Head(IdOf(node), node.Revision, node.JoinedMs, node.StatusSinceMs).With(new()
        {
            ["Spec"] = new JsonObject
            {
                ["Role"] = RoleOf(node, cluster), ["Labels"] = DockerJson.Map(node.Labels),
                ["Availability"] = AvailabilityOf(node),
            },
            ["Description"] = Describe(node.Hostname, node.Description ?? new()),
            ["Status"] = new JsonObject { ["State"] = StateOf(node), ["Addr"] = node.Description?.Address },
        }).With(ShowManager(node, cluster));

    // Ansible takes each node for a manager that has the field, even if it is null.
    private static JsonObject ShowManager(Node node, GetClusterInfoResponse cluster) =>
        ServerOf(node, cluster) is not { } server ? [] : Json.One("ManagerStatus", new JsonObject
        {
            ["Leader"] = server.Id == cluster.LeaderId, ["Addr"] = server.ApiAddress,
            ["Reachability"] = IsReachable(server, cluster) ? "reachable" : "unreachable",
        });

    private static bool IsReachable(ServerMember server, GetClusterInfoResponse cluster) =>
        cluster.Unreachable.All(other => other.ServerId != server.Id);

    private static ServerMember? ServerOf(Node node, GetClusterInfoResponse cluster) =>
        cluster.Servers.FirstOrDefault(server => server.Hostname == node.Hostname);

    private static JsonObject Describe(string hostname, NodeDescription node) => new()
    {
        ["Hostname"] = hostname, ["Engine"] = Json.One("EngineVersion", node.Version),
        ["Platform"] = new JsonObject { ["Architecture"] = MachineWord(node.Architecture), ["OS"] = node.Os },
        ["Resources"] = new JsonObject { ["NanoCPUs"] = node.NanoCpus, ["MemoryBytes"] = node.MemoryBytes },
    };
}
