using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.DockerApi.Images;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Swarm;

internal sealed class ServiceRoutes(SwarmAccess swarm)
{
    private const string NoLogin = "the registry login was not stored; give it to the cluster with `orc login`";

    public IEnumerable<ApiRoute> All =>
    [
        swarm.Route("GET /services", ListAsync), swarm.Route("GET /services/*", InspectAsync),
        swarm.Route("POST /services/create", CreateAsync), swarm.Route("POST /services/*/update", UpdateAsync),
        swarm.Route("DELETE /services/*", RemoveAsync),
    ];

    private static async Task ListAsync(DockerCall call, ClusterCalls cluster)
    {
        var filters = new LocalFilters(call.Query.Filters, "id", "name", "label", "mode", "runtime");
        var found =
            from status in await cluster.ListServicesAsync()
            let service = status.Service
            let mode = $"{service.Spec.Mode}{(service.Spec.Job is null ? "" : "-job")}".ToLowerInvariant()
            where filters.Any("mode", wanted => wanted == mode) && filters.Match(
                ClusterCalls.IdOf(service), ClusterCalls.NameOf(service),
                ServiceJson.LabelsOf(service.Stack, service.Spec))
            select status;
        await call.AnswerAsync(Json.List(found, ServiceJson.Show));
    }

    private static async Task InspectAsync(DockerCall call, ClusterCalls cluster) =>
        await call.AnswerAsync(ServiceJson.Show(await cluster.FindServiceAsync(call.Name)));

    private static async Task CreateAsync(DockerCall call, ClusterCalls cluster)
    {
        var body = await call.ReadAsync();
        var request = await ReadAsync(body, cluster);
        var id = $"{request.Stack}/{request.Name}";
        foreach (var other in (await cluster.ListServicesAsync()).Select(status => status.Service))
            if (other.Id == id || ClusterCalls.NameOf(other) == request.FullName)
                throw DockerException.Conflict(
                    $"name conflicts with an existing object: service {other.Id} already exists");
            else if (other.Stack == request.Stack && !IsFromDocker(other))
                throw DockerException.Conflict(
                    $"stack {other.Stack} comes from `orc apply`; add the service to its file");
        await cluster.AwaitRemovalAsync([id]);
        var warnings = await ApplyAsync(call, cluster, body, request, 0);
        await call.AnswerAsync(
            new JsonObject { ["ID"] = SwarmNames.IdOf("service", id), ["Warnings"] = warnings },
            HttpStatusCode.Created);
    }

    private static async Task UpdateAsync(DockerCall call, ClusterCalls cluster)
    {
        var (body, service) = (await call.ReadAsync(), (await cluster.FindServiceAsync(call.Name)).Service);
        SwarmObjects.CheckVersion(call, ServiceJson.VersionOf(service));
        var (rollsBack, isForced) =
            (call.Query["rollback"] == "previous", body["TaskTemplate"]["ForceUpdate"].Number > 0);
        var warnings = rollsBack ? [] : await ChangeAsync(call, cluster, body, service);
        if (rollsBack || (isForced && (await cluster.FindServiceAsync(call.Name)).Service.Version == service.Version))
            await cluster.Api.SteerRolloutAsync(
                new() { Service = service.Id, Verb = rollsBack ? RolloutVerb.RolloutUndo : RolloutVerb.RolloutRestart },
                cluster.Options);
        await call.AnswerAsync(Json.One("Warnings", warnings));
    }

    private static async Task<JsonArray> ChangeAsync(
        DockerCall call, ClusterCalls cluster, RequestJson body, Service service)
    {
        var request = await ReadAsync(body, cluster);
        if ((request.Stack, request.Name) != (service.Stack, service.Name))
            throw DockerException.Unsupported("renaming services is not supported");
        var scaled = new ServiceSpec(service.Spec) { Replicas = body["Mode"]["Replicated"]["Replicas"].SmallNumber };
        var shown =
            RequestJson.Parse(Encoding.UTF8.GetBytes(ServiceJson.ShowSpec(service.Stack, scaled).ToJsonString()));
        // An update that only scales must not resolve the image again.
        var isScaling = request.IsSame(await ReadAsync(shown, cluster)) && !body.FindUnread().Any();
        if (isScaling && body["Mode"]["Replicated"].Exists && scaled.Replicas != service.Spec.Replicas)
            await cluster.Api.ScaleServiceAsync(
                new() { Service = service.Id, Replicas = scaled.Replicas }, cluster.Options);
        else if (IsFromDocker(service))
            return await ApplyAsync(call, cluster, body, request, service.SpecRevision);
        else if (!isScaling)
            throw DockerException.Conflict($"service {service.Id} comes from `orc apply`, and can have settings that "
                + "Swarm lacks; docker can scale, restart and roll it back, but other changes belong into its file");
        return [];
    }

    private static async Task RemoveAsync(DockerCall call, ClusterCalls cluster)
    {
        var all = await cluster.ListServicesAsync();
        var service = ClusterCalls.Find(all, call.Name).Service;
        if (all.Count(other => other.Service.Stack == service.Stack) == 1)
            await cluster.Api.RemoveStackAsync(new() { Name = service.Stack }, cluster.Options);
        else
            await cluster.Api.RemoveServiceAsync(new() { Service = service.Id }, cluster.Options);
    }

    private static bool IsFromDocker(Service service) =>
        service.Spec.Labels.ContainsKey(SwarmNames.StackLabel) || SwarmNames.IsAlone(service.Stack, service.Spec);

    private static async Task<ServiceRequest> ReadAsync(RequestJson body, ClusterCalls cluster) =>
        new(body, [.. (await cluster.Api.ListNetworksAsync(new(), cluster.Options)).Networks.Select(n => n.Network)]);

    private static async Task<JsonArray> ApplyAsync(
        DockerCall call, ClusterCalls cluster, RequestJson body, ServiceRequest request, ulong expected)
    {
        var info = await cluster.Api.GetClusterInfoAsync(new(), cluster.Options);
        var (spec, warnings) = request.Load(info.Settings?.TraefikLabels ?? "");
        warnings = [.. body.Warnings(), .. RequestLogins.ForImage(call) is null ? warnings : warnings.Append(NoLogin)];
        var apply = new ApplyStackRequest
        {
            Spec = spec, RequestId = $"{Guid.NewGuid()}", ExpectedServices = { [request.Name] = expected },
        };
        var done = await cluster.Api.ApplyServicesAsync(apply, cluster.Options);
        return Json.List(warnings.Concat(done.Warnings));
    }
}
