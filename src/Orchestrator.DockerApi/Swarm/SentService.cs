using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Model;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Shows the spec of a service as its client has sent it, because tools compare the two.</summary>
internal static class SentService
{
    private const string ChangedVersion = "OrcChangedVersion", SeenRollback = "OrcSeenRollback";

    /// <summary>Returns the JSON to keep. Swarm also keeps the count of forced updates, but here any count forces one.
    /// </summary>
    /// <param name="present">The service that the request updates, or null.</param>
    public static string Keep(RequestJson body, Service? present, bool isChanged)
    {
        var sent = Json.Map(body.Names, name => name, body.Copy);
        sent[ChangedVersion] = isChanged ? $"{present!.Version}" : null;
        if (present?.Rollout is { RolledBack: > 0 } rollback)
            sent[SeenRollback] = $"{rollback.StartedMs}";
        (sent["TaskTemplate"] as JsonObject)?.Remove("ForceUpdate");
        return sent.ToJsonString();
    }

    /// <summary>Returns null unless the sent spec means the same as the service. A rollback may have changed that. A
    /// deployer could also forge one, which an owner's next update would then apply.</summary>
    public static JsonObject? Find(Service service, KnownStacks stacks, IReadOnlyList<Network> networks)
    {
        if (stacks.FindSent(service) is not { } text)
            return null;
        try
        {
            var sent = Complete(JsonNode.Parse(text), service.Spec);
            if (IsAmbiguous(sent))
                return null;
            var present = ServiceJson.ShowSpec(stacks.SpecOf(service.Stack), service.Spec);
            var meant = new ServiceRequest(RequestJson.Of(sent), networks, stacks).Load("").Spec;
            var isSame = meant.Name == service.Stack && IsSame(
                ServiceJson.ShowSpec(WithSecrets(meant, stacks.SpecOf(service.Stack)), meant.Services[0]), present);
            return isSame ? sent : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException
            || DockerException.Of(e) is not null)
        {
            return null;
        }
    }

    /// <summary>Tells whether the last update has changed settings without making a version. A rollback would then
    /// undo the update before it.</summary>
    public static bool HasKeptVersion(Service service, KnownStacks stacks, IReadOnlyList<Network> networks) =>
        Find(service, stacks, networks) is not null
        && $"{JsonNode.Parse(stacks.FindSent(service)!)![ChangedVersion]}" == $"{service.Version}";

    /// <summary>Tells whether a client has updated the service since its rollback. Swarm forgets the rollback then, and
    /// CI jobs fail for as long as they see it.</summary>
    public static bool HasLeftRollback(Service service, KnownStacks stacks, IReadOnlyList<Network> networks) =>
        service.Rollout is { RolledBack: > 0, State: RolloutState.RolloutComplete }
        && Find(service, stacks, networks) is not null
        && $"{JsonNode.Parse(stacks.FindSent(service)!)![SeenRollback]}" == $"{service.Rollout.StartedMs}";

    // Go merges fields whose names differ only in case, also beyond ASCII. So a client would read more than we do.
    private static bool IsAmbiguous(JsonNode? node) => node switch
    {
        JsonArray items => items.Any(IsAmbiguous),
        JsonObject fields => fields.Any(field => !Ascii.IsValid(field.Key) || IsAmbiguous(field.Value))
            || fields.DistinctBy(field => field.Key, StringComparer.OrdinalIgnoreCase).Count() < fields.Count,
        _ => false,
    };

    // Scaling changes the service without a new spec. Clients read these fields without a check for null.
    private static JsonObject Complete(JsonNode? parsed, ServiceSpec spec)
    {
        var sent = parsed?.AsObject() ?? [];
        sent.Remove(ChangedVersion);
        sent.Remove(SeenRollback);
        sent["Labels"] ??= new JsonObject();
        var task = sent["TaskTemplate"] ??= new JsonObject();
        task["ForceUpdate"] = 0;
        task["Runtime"] ??= "container";
        // The CLI adds the digest to the image of a compose file, but the servers have looked it up themselves.
        if (task["ContainerSpec"] is { } container && ServiceRequest.IsSameImage(spec.Container.Image,
            $"{container["Image"]}"))
            container["Image"] = spec.Container.Image;
        if (sent["Labels"]![SwarmNames.ImageLabel] is not null)
            sent["Labels"]![SwarmNames.ImageLabel] = spec.Container.Image;
        sent["Mode"] = ServiceJson.ShowMode(spec);
        if (sent["EndpointSpec"] is JsonObject endpoint)
            endpoint["Mode"] ??= "vip";
        return sent;
    }

    private static StackSpec WithSecrets(StackSpec meant, StackSpec present) =>
        new StackSpec { Name = meant.Name, Secrets = { meant.Secrets, present.Secrets } };

    // A stored spec may have its variables in another order.
    private static bool IsSame(JsonObject meant, JsonObject present)
    {
        foreach (var spec in new[] { meant, present })
        {
            var container = spec["TaskTemplate"]!["ContainerSpec"]!;
            container["Env"] = Json.List(
                container["Env"]!.AsArray().Select(each => $"{each}").Order(StringComparer.Ordinal));
        }
        return JsonNode.DeepEquals(meant, present);
    }
}
