using System.Text;
using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine.Logs;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Shows replicas as tasks, with their logs.</summary>
internal sealed class TaskRoutes(SwarmAccess swarm, MachineNetworks networks)
{
    private static readonly string[] s_filters =
        ["id", "name", "label", "service", "node", "desired-state", "_up-to-date", "runtime"];

    private static readonly string[] States =
        [.. Enum.GetNames<ReplicaState>().Select(name => name.ToLowerInvariant()), "accepted", "remove"];

    public IEnumerable<ApiRoute> All =>
    [
        swarm.Route("GET /tasks", ListAsync), swarm.Route("GET /services/*/logs", ServiceLogsAsync),
        swarm.Route("GET /tasks/*/logs", TaskLogsAsync),
        swarm.Route("GET /tasks/*", async (call, cluster) => await call.AnswerAsync(
            Show(await FindAsync(call, cluster), await cluster.ListStacksAsync(), ListNetworks()))),
    ];

    private static string IdOf(Replica replica) => SwarmNames.IdOf("task", replica.Id);

    private static string NameOf(Replica replica) =>
        $"{SwarmNames.NameOf(replica.Stack, replica.Service, replica.Spec)}.{replica.Slot}.{IdOf(replica)}";

    private static async Task<IReadOnlyList<Replica>> ReadAsync(ClusterCalls cluster) =>
        (await cluster.Api.ListReplicasAsync(new() { All = true }, cluster.Options)).Replicas;

    private static async Task<Replica> FindAsync(DockerCall call, ClusterCalls cluster) =>
        NameSearch.Find(await ReadAsync(cluster), call.Name, IdOf, NameOf, "task");

    private async Task ListAsync(DockerCall call, ClusterCalls cluster)
    {
        call.Query.CheckFilter(
            "desired-state", States, state => DockerException.Failed($"Invalid desired-state filter: '{state}'"));
        var filters = new LocalFilters(call.Query.Filters, s_filters);
        var services = await cluster.ListServicesAsync();
        var nodes = filters.Has("node") ? (await NodeRoutes.ReadAsync(cluster)).Nodes : [];
        var nodeIds = call.Query.FilterValues("node")
            .Select(name => NameSearch.Find(nodes, name, NodeJson.IdOf, node => node.Hostname, "node").Id).ToList();
        var serviceIds =
            call.Query.FilterValues("service").Select(name => ClusterCalls.Find(services, name).Service.Id).ToList();
        var found =
            from service in services.Select(status => status.Service)
            where serviceIds is [] || serviceIds.Contains(service.Id)
            join replica in await ReadAsync(cluster) on service.Id equals replica.ServiceId
            where filters.Match(IdOf(replica), NameOf(replica), ServiceJson.LabelsOf(service.Stack, service.Spec))
                && filters.Any("_up-to-date", _ => replica.SpecRevision == service.SpecRevision)
                && filters.Any("desired-state", state => state == TaskJson.DesiredOf(replica))
                && (nodeIds is [] || nodeIds.Contains(replica.NodeId))
            select replica;
        var (stacks, known) = (await cluster.ListStacksAsync(), ListNetworks());
        await call.AnswerAsync(Json.List(found, replica => Show(replica, stacks, known)));
    }

    private static async Task ServiceLogsAsync(DockerCall call, ClusterCalls cluster)
    {
        var service = (await cluster.FindServiceAsync(call.Name)).Service;
        await SendLogsAsync(call, cluster, service.Id, service.Spec);
    }

    private static async Task TaskLogsAsync(DockerCall call, ClusterCalls cluster)
    {
        var replica = await FindAsync(call, cluster);
        await SendLogsAsync(call, cluster, replica.Id, replica.Spec);
    }

    private static async Task SendLogsAsync(DockerCall call, ClusterCalls cluster, string id, ServiceSpec spec)
    {
        using var log = new LogAnswer(call, spec.Container.Tty);
        if (!log.HasStream)
            throw DockerException.Failed(LogAnswer.NoStream);
        var request = new LogsRequest { Service = id, Follow = log.Query.Follow, Tail = log.Query.Tail };
        (request.SinceMs, request.Batches) = (log.Query.SinceNs / 1_000_000, true);
        using var lines = cluster.Api.Logs(request, cancellationToken: call.Left);
        var details = new Dictionary<string, string>();
        await foreach (var batch in lines.ResponseStream.ReadAllAsync(call.Left).Select(LogBatch.Split))
        {
            // The headers wait for the first line, so that a refusal can still be shown.
            if (!call.Response.HasStarted)
                await log.BeginAsync();
            foreach (var each in batch.Select(line => line.ReplicaId).Except(details.Keys).ToList())
                details[each] = DetailsOf((await ReadAsync(cluster)).FirstOrDefault(r => r.Id == each) ?? new());
            await log.WriteAsync(batch.Select(line => (EntryOf(line), details[line.ReplicaId])));
        }
    }

    private static LogEntry EntryOf(LogLine line) => line.Error.Length > 0
        ? new LogEntry(line.TimeNs, Stderr: true, Encoding.UTF8.GetBytes($"orc: {line.Error}"))
        : new LogEntry(line.TimeNs, line.Stderr, line.Text.Memory);

    private static string DetailsOf(Replica replica) =>
        $"com.docker.swarm.node.id={SwarmNames.IdOf("node", replica.NodeId)},{SwarmNames.TaskLabel}={IdOf(replica)},"
        + $"com.docker.swarm.service.id={SwarmNames.IdOf("service", replica.ServiceId)}";

    private static JsonObject Show(Replica replica, KnownStacks stacks, List<Network> known) =>
        SwarmObjects.Head(IdOf(replica), replica.Revision, replica.CreatedMs).With(new()
        {
            ["ServiceID"] = SwarmNames.IdOf("service", replica.ServiceId),
            ["DesiredState"] = TaskJson.DesiredOf(replica),
            ["NodeID"] = replica.NodeId.Length > 0 ? SwarmNames.IdOf("node", replica.NodeId) : "",
            ["Slot"] = replica.Spec.Mode == ServiceMode.Global ? 0 : replica.Slot - (replica.Spec.Job is null ? 0 : 1),
            ["JobIteration"] = replica.Spec.Job is null ? null : Json.One("Index", replica.SpecRevision),
            ["Labels"] = new JsonObject(),
            ["Spec"] = TemplateJson.Show(stacks.SpecOf(replica.Stack), replica.Spec),
            ["Status"] = TaskJson.ShowStatus(replica),
            ["NetworksAttachments"] = TaskJson.ShowAttachments(replica, known),
        });

    private List<Network> ListNetworks() => [.. networks.List().Select(network => network.OfCluster).OfType<Network>()];
}
