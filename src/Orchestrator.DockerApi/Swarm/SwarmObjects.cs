using System.Text.Json.Nodes;
using Grpc.Core;
using Orchestrator.Display;
using Orchestrator.DockerApi.Wire;
using Orchestrator.Local.UseCases;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Handles the fields and filters that all objects of Swarm have.</summary>
internal static class SwarmObjects
{
    public static JsonObject Head(string id, ulong version, long createdMs, long updatedMs = 0) => new()
    {
        ["ID"] = id, ["Version"] = Json.One("Index", version), ["CreatedAt"] = DockerJson.Time(createdMs),
        ["UpdatedAt"] = DockerJson.Time(Math.Max(createdMs, updatedMs)),
    };

    public static bool Match(this LocalFilters filters, string id, string name, IDictionary<string, string> labels) =>
        filters.Any("id", start => id.StartsWith(start, StringComparison.Ordinal))
        && filters.Any("name", start => name.StartsWith(start, StringComparison.Ordinal))
        && filters.Any("names", whole => whole == name) && filters.Labels(labels);

    public static void CheckVersion(DockerCall call, string kind, ulong version)
    {
        if (!ulong.TryParse(call.Query["version"], out var sent))
            throw DockerException.Invalid($"invalid {kind} version '{call.Query["version"]}': expected Version.Index");
        if (sent != version)
            throw DockerException.OfSwarm(
                StatusCode.Unknown, "update out of sequence: the object has changed; read it and try again");
    }
}
