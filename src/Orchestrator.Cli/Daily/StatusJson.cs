using System.Text.Json.Nodes;
using Orchestrator.Cli.Output;

namespace Orchestrator.Cli.Daily;

/// <summary>Writes <c>orc status</c> for scripts.</summary>
internal static class StatusJson
{
    public static JsonObject Of(ClusterStatus status) => new JsonObject
    {
        ["ok"] = status.Problems.Count == 0,
        ["machines"] = JsonOutput.List(status.Machines, Of),
        ["stacks"] = JsonOutput.List(status.Services.GroupBy(row => row.Service.Stack), Of),
        ["problems"] = JsonOutput.List(status.Problems, JsonOutput.Of),
        ["questions"] = JsonOutput.List(status.Questions, JsonOutput.Of),
        ["backups"] = JsonOutput.List(status.Backups ?? [], JsonOutput.Of),
        ["rehearsals"] = JsonOutput.List(status.Proofs, JsonOutput.Of),
        ["forecast"] = status.Survival is { } survival ? JsonOutput.Of(survival) : null,
    };

    private static JsonNode Of(MachineRow machine) =>
        new JsonObject { ["name"] = machine.Name, ["role"] = machine.Role, ["state"] = machine.State };

    private static JsonNode Of(IGrouping<string, ServiceRow> stack) => new JsonObject
    {
        ["name"] = stack.Key,
        ["state"] = stack.MinBy(row => row.Rank)!.State,
        ["services"] = JsonOutput.List(stack, Of),
    };

    private static JsonNode Of(ServiceRow row) => new JsonObject
    {
        ["name"] = row.Service.Name,
        ["state"] = row.State,
        ["serving"] = row.Status.Serving,
        ["asked"] = row.Status.Asked,
        ["image"] = row.Service.Spec.Container?.Image,
        ["addresses"] = JsonOutput.List(row.Addresses, address => JsonValue.Create(address)),
    };
}
