using System.Text.Json.Nodes;
using Orchestrator.Display;
using Orchestrator.DockerApi.Swarm;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.DockerApi;

internal sealed class EventRoutes(MachineUseCases machine, ClusterWatch watch)
{
    public IEnumerable<ApiRoute> All => [new("GET /events", FollowAsync, RouteAccess.OwnStack)];

    private async Task FollowAsync(DockerCall call)
    {
        var until = call.Query.UnixNanoseconds("until");
        var since = Math.Max(call.Query.UnixNanoseconds("since"), until > 0 || call.Query["since"].Length > 0 ? 1 : 0);
        if (until > 0 && since > until)
            throw DockerException.Invalid(
                $"`since` time ({call.Query["since"]}) cannot be after `until` time ({call.Query["until"]})");
        using var events = machine.Events.Listen(since, [], withSteps: true);
        var filter = new EventFilter(call.Query.Filters);
        if (call.Rights.IsRoot)
            await watch.EnsureAsync();
        await call.BeginAsync();
        await foreach (var told in events.ReadAsync(until, call.Left))
            if (IsVisible(told, call.Rights) && Translate(told, call.Rights) is var shown && filter.Matches(shown))
                await call.SendAsync(Show(shown));
    }

    // The events of the cluster come from the token, which only root may use.
    private static bool IsVisible(LocalEvent told, SocketRights rights) => rights.OnlyStack is not { } stack
        ? rights.IsRoot || EventFilter.ScopeOf(told) == "local"
        : (told.Attributes.GetValueOrDefault(SwarmNames.StackLabel) == stack
            && told.Attributes.GetValueOrDefault(SwarmNames.TaskLabel) == SwarmNames.IdOf("task", told.Id));

    private LocalEvent Translate(LocalEvent told, SocketRights rights)
    {
        if (told is { Type: "container", Action: "connect" or "disconnect" })
            return OfNetwork(told, BridgeNetworks.NameOf(told.Attributes["network"]));
        var shown = told.Clone();
        // Only root sees commands, because they often contain passwords.
        if (shown.Attributes.Remove("execCommand", out var command) && rights.IsRoot)
            shown.Action += $": {command}";
        return shown;
    }

    private LocalEvent OfNetwork(LocalEvent told, string name) => new()
    {
        Type = "network", Action = told.Action, TimeNs = told.TimeNs,
        Id = machine.Networks.List().FirstOrDefault(network => network.Name == name)?.Id ?? name,
        Attributes = { ["name"] = name, ["container"] = told.Id },
    };

    private static JsonObject Show(LocalEvent told) => new()
    {
        ["status"] = told.Action, ["id"] = told.Id, ["from"] = told.Attributes.GetValueOrDefault("image", ""),
        ["Type"] = told.Type, ["Action"] = told.Action,
        ["Actor"] = new JsonObject { ["ID"] = told.Id, ["Attributes"] = DockerJson.Map(told.Attributes) },
        ["scope"] = EventFilter.ScopeOf(told), ["time"] = told.TimeNs / 1_000_000_000, ["timeNano"] = told.TimeNs,
    };
}
