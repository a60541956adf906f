using System.Net;
using System.Text.Json.Nodes;
using Orchestrator.DockerApi.Images;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Engine;
using Orchestrator.Execution;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using static Orchestrator.DockerApi.Wire.RouteAccess;

namespace Orchestrator.DockerApi.Containers;

/// <summary>Creates containers and shows them.</summary>
internal sealed class ContainerRoutes(MachineUseCases machine, TimeProvider clock)
{
    private const int LineHeadBytes = 48;

    public IEnumerable<ApiRoute> All =>
    [
        new ApiRoute("POST /containers/create", CreateAsync).Rewording((refusal, _) => RewordCreation(refusal)),
        new("GET /containers/json", ListAsync, OwnStack),
        new("GET /containers/*/json", InspectAsync, OwnStack), new("GET /containers/*/logs", LogsAsync, OwnStack),
        new("GET /containers/*/top", TopAsync),
    ];

    private async Task CreateAsync(DockerCall call)
    {
        var body = await call.ReadAsync();
        CreateRequest.Check(body);
        var name = body["Image"].Text is { Length: > 0 } text ? text : throw body["Image"].Refuse("an image");
        var image = machine.Containers.FindImage(name) ?? throw ImageJson.Missing(name);
        if (ImagePlatforms.Parse(call.Query.Platform)?.Accepts(image.Platform) == false)
            throw DockerException.NotFound($"image with reference {name} was found but does not match the specified "
                + $"platform: wanted {call.Query.Platform}, actual: {image.Platform}");
        var spec = new CreateRequest(body, image, KeyOf).ToSpec();
        if (spec.Container.PidMode.Split(':', 2) is [_, var owner]
            && LinkRequest.FindName(owner, machine.Containers) is null)
            throw DockerException.Invalid($"No such container: {owner}");
        LinkRequest.Resolve(spec, machine.Containers);
        ComposeTwins.Refuse(machine, spec.Container);
        foreach (var volume in MountRequest.ReadVolumes(body).Where(v => v.Labels.Count + v.Options.Count > 0))
            machine.Volumes.Create(volume.Name, volume.Labels, volume.Options);
        var warnings = body.Warnings().Concat(IsolationConflicts.Warnings(spec.Container));
        if (SentHostConfig.SwappinessOf(body["HostConfig"]) == 0)
            warnings = warnings.Append("HostConfig.MemorySwappiness is not supported and has no effect");
        var answer = Json.One("Warnings", Json.List(warnings));
        var made = machine.Lifecycle.CreateAsync(call.Query["name"], spec);
        answer["Id"] = (await ExplainTakenAsync(machine, call, made)).Id;
        await call.AnswerAsync(answer, HttpStatusCode.Created);
    }

    private static DockerException? RewordCreation(DockerException refusal) => refusal.Reason?.Cause switch
    {
        RefusalCause.MissingContainer => refusal.With(HttpStatusCode.BadRequest),
        RefusalCause.BadEndpoint => refusal.After($"invalid config for network {refusal.Reason.Subject}"),
        _ => null,
    };

    /// <summary>Uses Docker's words for a taken name, because tools search for them.</summary>
    public static async Task<LocalContainer> ExplainTakenAsync(
        MachineUseCases machine, DockerCall call, Task<LocalContainer> naming)
    {
        try
        {
            return await naming;
        }
        catch (LocalRefusal e) when (e.Kind == LocalRefusalKind.NameTaken)
        {
            var name = call.Query["name"].TrimStart('/');
            var holder = machine.Containers.List(true, []).FirstOrDefault(other => other.Name == name);
            throw DockerException.Conflict($"Conflict. The container name \"/{name}\" is already in use by container "
                + $"\"{holder?.Id}\"; remove or rename that container first");
        }
    }

    // The CLI would pull the image again after a 404.
    private string KeyOf(string name) =>
        FindNetwork(name)?.Key ?? throw DockerException.Invalid($"network {name} not found");

    private NetworkView? FindNetwork(string name) => machine.Networks.List().OrderBy(network => network.Name != name)
        .FirstOrDefault(n => n.Name == name || (name.Length >= 12 && n.Id.StartsWith(name, StringComparison.Ordinal)));

    private Task ListAsync(DockerCall call)
    {
        var limit = (int)(call.Query.Number("limit", -1, int.MaxValue) ?? 0);
        CheckFilters(call.Query);
        var found = Filter(call, call.Query.IsOn("all") || limit > 0);
        var (shown, withSize) = (new ContainerJson(machine, call.Rights), call.Query.IsOn("size"));
        return call.AnswerAsync(Json.List(found.Take(limit > 0 ? limit : found.Count),
            container => shown.Summarize(container, clock).With(withSize ? shown.Measure(container) : [])));
    }

    private static void CheckFilters(RequestQuery query)
    {
        query.CheckFilter("status", ["created", "running", "paused", "restarting", "removing", "exited", "dead"],
            state => DockerException.Invalid($"invalid filter 'status={state}'"));
        query.CheckFilter("health", ["starting", "healthy", "unhealthy", "none"],
            health => DockerException.Invalid($"unrecognized filter value for health: {health}"));
        query.CheckSwitchFilter("is-task");
        DockerException.ThrowFirst(query.FilterValues("exited").Where(code => !int.TryParse(code, out _))
            .Select(code => $"invalid filter 'exited={code}': expected a number"));
        foreach (var name in (string[])["publish", "expose"])
            foreach (var range in query.FilterValues(name))
                if (range.Split('-').Any(port => PortRequest.TryParse(port) is null))
                    throw DockerException.Failed($"error while looking up for {name} {range}: expected a port");
    }

    // The state is compared here, because Docker calls a container "created" after a failed start.
    private List<LocalContainer> Filter(DockerCall call, bool all)
    {
        var isState = call.Query.Filters.ToLookup(filter => filter.StartsWith("status=", StringComparison.Ordinal));
        var filters = isState[false].Select(filter =>
            filter.Split('=', 2) is ["network", var name] ? $"network={FindNetwork(name)?.Name ?? name}" : filter);
        return [.. machine.Containers.List(all || isState[true].Any(), filters, call.Rights.OnlyStack)
            .Where(found => !isState[true].Any() || isState[true].Contains($"status={StatusText.State(found)}"))];
    }

    private Task InspectAsync(DockerCall call)
    {
        var (container, shown) = (machine.Find(call), new ContainerJson(machine, call.Rights));
        return call.AnswerAsync(shown.Inspect(container).With(call.Query.IsOn("size") ? shown.Measure(container) : []));
    }

    private async Task LogsAsync(DockerCall call)
    {
        var container = machine.Find(call);
        using var log = new LogAnswer(call, container.Spec.Container.Tty);
        await log.BeginAsync();
        var lines = machine.Logs.ReadRunAsync(container.Id, log.Query, call.Left);
        await foreach (var burst in Bursts.GatherAsync(lines, line => line.Text.Length + LineHeadBytes, call.Left))
            await log.WriteAsync(burst.Select(line => (line, "")));
    }

    private Task TopAsync(DockerCall call)
    {
        var top = TopColumns.Choose(machine.Processes.Get(machine.FindRunning(call).Id), call.Query["ps_args"]);
        return call.AnswerAsync(new JsonObject
        {
            ["Titles"] = Json.List(top.Titles),
            ["Processes"] = new JsonArray([.. top.Processes.Select(process => Json.List(process.Fields))]),
        });
    }
}
