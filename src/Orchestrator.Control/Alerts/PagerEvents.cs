using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Orchestrator.Model.Alerts;

namespace Orchestrator.Control.Alerts;

/// <summary>Turns a message into events of PagerDuty's Events API v2. Each alert is an incident, which its end
/// resolves.</summary>
internal static class PagerEvents
{
    private const int SummaryMost = 1024;

    public static IEnumerable<JsonObject> Of(AlertMessage message, string routingKey)
    {
        JsonObject Create(string action, string id) => new JsonObject
        {
            ["routing_key"] = routingKey, ["event_action"] = action,
            ["dedup_key"] = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes($"{message.Cluster.Id} {id}"))),
        };
        if (message.Items.Count == 0)
            return [WithPayload(Create("trigger", ""), message, message.Title, "info"), Create("resolve", "")];
        // An open incident keeps its severity, so a warning that becomes an outage needs a second one.
        return message.Items.SelectMany<AlertItem, JsonObject>(item => item.Alert is { EndedMs: > 0, Id: var id }
            ? [Create("resolve", id), Create("resolve", $"{id} outage")]
            : [Describe(Create("trigger", item.IsOutage ? $"{item.Alert.Id} outage" : item.Alert.Id), message, item)]);
    }

    private static JsonObject Describe(JsonObject trigger, AlertMessage message, AlertItem item)
    {
        WithPayload(trigger, message, item.Summary, item.IsOutage ? "critical" : "warning");
        trigger["payload"]!["custom_details"] = new JsonObject { ["remedy"] = item.Alert.Finding.Remedy };
        if (item.Link.Length > 0)
            trigger["links"] = new JsonArray(new JsonObject { ["href"] = item.Link, ["text"] = "Dashboard" });
        return trigger;
    }

    private static JsonObject WithPayload(JsonObject trigger, AlertMessage message, string summary, string severity)
    {
        var source = message.Cluster.Name.Length > 0 ? message.Cluster.Name : message.Cluster.Id;
        trigger["payload"] = new JsonObject
        {
            ["summary"] = AlertMessage.Cut($"{source}: {summary}", SummaryMost), ["source"] = source,
            ["severity"] = severity,
        };
        return trigger;
    }
}
