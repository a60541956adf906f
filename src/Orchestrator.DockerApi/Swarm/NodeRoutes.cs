using System.Net;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Shows the cluster as a swarm, and changes its nodes.</summary>
internal sealed class NodeRoutes(SwarmAccess swarm)
{
    private const string IsMember = "This node is already part of a swarm.";

    public IEnumerable<ApiRoute> All =>
    [
        swarm.Route("GET /nodes", ListAsync), swarm.Route("GET /nodes/*", InspectAsync),
        swarm.Route("POST /nodes/*/update", UpdateAsync), swarm.Route("DELETE /nodes/*", RemoveAsync),
        swarm.Route("GET /swarm", InspectSwarmAsync),
        Refuse("POST /swarm/init", $"{IsMember} `orcd init` creates a cluster; "
            + $"to manage this one with docker, write a token from `orc token create` to {swarm.TokenFile}"),
        Refuse("POST /swarm/join", $"{IsMember} A machine joins a cluster with `orcd join`"),
        new ApiRoute("POST /swarm/leave", call => throw new DockerException(
            HttpStatusCode.ServiceUnavailable, swarm.Find(call) is null ? "This node is not part of a swarm"
                : "You are attempting to leave the swarm on a node that only `orcd leave` removes, also with --force")),
        ApiRoute.Unsupported("POST /swarm/*", "use `orc cluster` for the settings and the lock of the cluster"),
        ApiRoute.Unsupported("GET /swarm/unlockkey", "use `orc cluster` for the lock of the cluster"),
    ];

    /// <summary>Never fails, because local tools ask for it and must work without the servers.</summary>
    public async Task<JsonObject> ShowMembershipAsync(DockerCall call)
    {
        var shown = new JsonObject { ["LocalNodeState"] = "inactive", ["ControlAvailable"] = false, ["NodeID"] = "" };
        try
        {
            return swarm.Find(call) is not { } cluster ? shown : ShowMembership(await cluster.Api.GetClusterInfoAsync(
                new(), cluster.Options.WithDeadline(DateTime.UtcNow.AddSeconds(2))));
        }
        catch (RpcException e)
        {
            return shown.With(new() { ["LocalNodeState"] = "error", ["Error"] = e.Status.Detail });
        }
    }

    private static ApiRoute Refuse(string pattern, string message) => new(
        pattern, _ => throw new DockerException(HttpStatusCode.ServiceUnavailable, message), RouteAccess.OwnStack);

    private JsonObject ShowMembership(GetClusterInfoResponse info) => new()
    {
        ["LocalNodeState"] = "active", ["ControlAvailable"] = true, ["NodeID"] = SwarmNames.IdOf("node", swarm.NodeId),
        ["Managers"] = info.Servers.Count, ["Nodes"] = info.NodesTotal, ["Cluster"] = Show(info), ["Error"] = "",
        ["RemoteManagers"] = Json.List(info.Servers, server => Json.One("Addr", server.ApiAddress)),
    };

    private static JsonObject Show(GetClusterInfoResponse info) =>
        SwarmObjects.Head(SwarmNames.IdOf("cluster", info.Id), info.Revision, 0)
            .With(Json.One("Spec", Json.One("Name", "default").With(Json.Set(["Labels", "TaskDefaults"]))));

    private static async Task InspectSwarmAsync(DockerCall call, ClusterCalls cluster)
    {
        var info = await cluster.ReadInfoWithTokensAsync();
        static string Rename(string token) => token.Replace("ORC-", "SWMTKN-", StringComparison.Ordinal);
        var tokens = new JsonObject { ["Worker"] = Rename(info.AgentToken), ["Manager"] = Rename(info.ServerToken) };
        await call.AnswerAsync(Show(info).With(Json.One("JoinTokens", tokens)));
    }

    public static async Task<(List<Node> Nodes, GetClusterInfoResponse Info)> ReadAsync(ClusterCalls cluster)
    {
        var info = await cluster.Api.GetClusterInfoAsync(new(), cluster.Options);
        return (NodeJson.AddServers((await cluster.Api.ListNodesAsync(new(), cluster.Options)).Nodes, info), info);
    }

    private static Node Find(DockerCall call, IReadOnlyList<Node> nodes) =>
        NameSearch.Find(nodes, call.Name, NodeJson.IdOf, node => node.Hostname, "node");

    private static async Task<(Node Node, GetClusterInfoResponse Info)> FindWorkerAsync(
        DockerCall call, ClusterCalls cluster)
    {
        var (nodes, info) = await ReadAsync(cluster);
        var node = Find(call, nodes);
        return node.Revision > 0 ? (node, info) : throw DockerException.Conflict(
            $"{node.Hostname} is a server without an agent; it runs no containers, and `orc node rm` removes it");
    }

    private static async Task ListAsync(DockerCall call, ClusterCalls cluster)
    {
        var filters = new LocalFilters(call.Query.Filters.Select(f =>
            f.Replace("node.label=", "label=", StringComparison.Ordinal)), "id", "name", "label", "role", "membership");
        call.Query.CheckFilter(
            "role", ["manager", "worker"], role => DockerException.Failed($"Invalid role filter: '{role}'"));
        call.Query.CheckFilter("membership", ["accepted", "pending"],
            word => DockerException.Failed($"Invalid membership filter: '{word}'"));
        var (nodes, info) = await ReadAsync(cluster);
        var found = nodes.Where(node => filters.Match(NodeJson.IdOf(node), node.Hostname, node.Labels))
            .Where(_ => filters.Any("membership", word => word == "accepted"))
            .Where(node => filters.Any("role", role => role == NodeJson.RoleOf(node, info)));
        await call.AnswerAsync(Json.List(found, node => NodeJson.Show(node, info)));
    }

    private static async Task InspectAsync(DockerCall call, ClusterCalls cluster)
    {
        var (nodes, info) = await ReadAsync(cluster);
        await call.AnswerAsync(NodeJson.Show(Find(call, nodes), info));
    }

    private static async Task UpdateAsync(DockerCall call, ClusterCalls cluster)
    {
        var (body, (node, info)) = (await call.ReadAsync(), await FindWorkerAsync(call, cluster));
        if (body["Role"].Text is not ("manager" or "worker") and var role)
            throw DockerException.Invalid($"invalid Role: \"{role}\"; expected manager or worker");
        if (body["Availability"].Text is not ("" or "active" or "drain") and var availability)
            throw DockerException.Invalid($"invalid Availability: \"{availability}\"; expected active or drain");
        SwarmObjects.CheckVersion(call, "node", node.Revision);
        if (body["Role"].Text != NodeJson.RoleOf(node, info))
            throw DockerException.Unsupported(
                "a machine becomes a manager by `orcd join` with the token for servers, and `orc node rm` removes one");
        var labels = body["Labels"].Map;
        var update = new UpdateNodeRequest { Node = node.Id, SetLabels = { labels } };
        update.Accept.Add(RiskLabel.Read(labels));
        update.RemoveLabels.Add(node.Labels.Keys.Except(labels.Keys));
        var wanted = body["Availability"].Text == "drain" ? Availability.Drain : Availability.Active;
        if (wanted != node.Availability)
            update.Availability = wanted;
        await cluster.Api.UpdateNodeAsync(update, cluster.Options);
    }

    private static async Task RemoveAsync(DockerCall call, ClusterCalls cluster) => await cluster.Api.RemoveNodeAsync(
        new() { Node = (await FindWorkerAsync(call, cluster)).Node.Id, Force = call.Query.IsOn("force") },
        cluster.Options);
}
