using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Compose.Yaml;
using Orchestrator.Model;

namespace Orchestrator.Compose.Loading;

/// <summary>Writes a compose file as JSON. Keys with several forms get the long one, as Docker Compose prints it, so
/// that a query such as <c>.services.web.ports[0].published</c> works for each file.</summary>
internal sealed class ComposeJson(StackSpec stack, PrintedForm form, bool isLiteral)
{
    public JsonObject Write(YamlMapping root)
    {
        var json = Convert(root)!.AsObject();
        if (form.KeepsShortForms || form.HasOnlyImages)
            return json;
        foreach (var service in stack.Services)
            if ((json["services"]?[service.Name] ?? json["jobs"]?[service.Name]) is JsonObject keys)
                Lengthen(keys, service);
        foreach (var volume in stack.Volumes)
            Name(json, "volumes", volume.Name, volume.ExternalName.Length > 0 ? volume.ExternalName : volume.Id);
        foreach (var network in stack.Networks)
            Name(json, "networks", network.Name, network.Id);
        return json;
    }

    private void Name(JsonObject root, string section, string key, string own) =>
        ((root[section] ??= new JsonObject())[key] ??= new JsonObject())["name"] =
            own.Length > 0 ? own : $"{stack.Name}_{key}";

    private void Lengthen(JsonObject keys, ServiceSpec service)
    {
        var container = service.Container;
        (string Key, Func<JsonNode?> Make)[] longForms =
        [
            ("command", () => List(container.Command)), ("entrypoint", () => List(container.Entrypoint)),
            ("labels", () => Map(container.Labels)),
            ("environment", () => form.KeepsEnvFiles ? keys["environment"]?.DeepClone() : Map(container.Environment)),
            ("ports", () => new JsonArray([.. service.Ports.Where(port => port.Published > 0).Select(Port)])),
            ("volumes", () => new JsonArray([.. (keys["volumes"] as JsonArray ?? []).Select(Mount)])),
            ("depends_on", () => Named(keys["depends_on"], Started)),
            ("build", () => keys["build"] is JsonValue path ? new JsonObject { ["context"] = path.DeepClone() }
                : keys["build"]?.DeepClone()),
        ];
        foreach (var (key, make) in longForms.Where(each => keys[each.Key] is not null))
            keys[key] = make();
        if (service.NetworkMode.Length == 0)
            keys["networks"] = Named(keys["networks"] ?? new JsonArray("default"), () => null);
    }

    private static JsonObject Started() => new JsonObject { ["condition"] = "service_started", ["required"] = true };

    private static JsonNode? Named(JsonNode? names, Func<JsonNode?> usual) => names is JsonArray list
        ? new JsonObject(list.DistinctBy(name => $"{name}").Select(name => KeyValuePair.Create($"{name}", usual())))
        : names?.DeepClone();

    private static JsonNode Port(PortSpec port)
    {
        var json = new JsonObject
        {
            ["mode"] = port.Mode.ToString().ToLowerInvariant(), ["target"] = port.Target,
            ["published"] = port.Published.ToString(CultureInfo.InvariantCulture),
            ["protocol"] = port.Protocol.ToString().ToLowerInvariant(),
        };
        if (port.HostIp.Length > 0)
            json["host_ip"] = port.HostIp;
        return json;
    }

    private static JsonNode? Mount(JsonNode? written)
    {
        if (written is not JsonValue text)
            return written?.DeepClone();
        if (Units.PathRules.SplitMount($"{text}") is not [var source, var target, .. var options])
            return new JsonObject { ["type"] = "volume", ["target"] = $"{text}" };
        var json = new JsonObject
        {
            ["type"] = Units.PathRules.IsPath(source) ? "bind" : "volume", ["source"] = source, ["target"] = target,
        };
        if (options.SelectMany(option => option.Split(',')).Contains("ro"))
            json["read_only"] = true;
        return json;
    }

    private JsonArray List(IEnumerable<string> words) => new JsonArray([.. words.Select(Text)]);

    private JsonObject Map(IDictionary<string, string> pairs) => new JsonObject(pairs
        .OrderBy(pair => pair.Key, StringComparer.Ordinal)
        .Select(pair => KeyValuePair.Create<string, JsonNode?>(pair.Key, Text(pair.Value))));

    private JsonNode Text(string text) => YamlWriter.Escape(text, isLiteral);

    private JsonNode? Convert(YamlNode node) => node switch
    {
        YamlMapping mapping =>
            new JsonObject(mapping.Entries.Select(entry => KeyValuePair.Create(entry.Key, Convert(entry.Value)))),
        YamlSequence list => new JsonArray([.. list.Items.Select(Convert)]),
        YamlScalar { IsNull: true } => null,
        YamlScalar { IsBoolean: true } flag => bool.Parse(flag.Value),
        YamlScalar { IsNumber: true, Value: not ['0', not '.', ..] } text
            when decimal.TryParse(text.Value, CultureInfo.InvariantCulture, out var number) => number,
        _ => Text(((YamlScalar)node).Value),
    };
}
