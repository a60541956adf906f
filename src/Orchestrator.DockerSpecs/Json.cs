using System.Globalization;
using System.Text.Json.Nodes;
using Orchestrator.Display;

namespace Orchestrator.DockerSpecs;

/// <summary>Builds the parts of an answer.</summary>
public static class Json
{
    public static JsonArray List(params IEnumerable<string>? items) => DockerJson.List(items ?? []);

    public static JsonArray List<T>(IEnumerable<T> items, Func<T, JsonObject> show) => new([.. items.Select(show)]);

    public static JsonObject Map<T>(IEnumerable<T> items, Func<T, string> key, Func<T, JsonNode?> value) =>
        new(items.DistinctBy(key).Select(item => KeyValuePair.Create(key(item), value(item))));

    public static JsonObject Set(IEnumerable<string>? keys) => Map(keys ?? [], key => key, _ => new JsonObject());

    public static JsonObject One(string name, JsonNode? value) => new() { [name] = value };

    public static long Nanoseconds(long milliseconds) => milliseconds * 1_000_000;

    public static string ExactTime(long unixNs) => string.Create(CultureInfo.InvariantCulture,
        $"{DateTime.UnixEpoch.AddTicks(unixNs / 100):yyyy-MM-dd'T'HH:mm:ss}.{unixNs % 1_000_000_000:D9}Z");

    /// <summary>Moves the fields of <paramref name="more"/> into the target, and returns the target.</summary>
    public static JsonObject With(this JsonNode target, JsonObject more)
    {
        var fields = more.ToList();
        more.Clear();
        fields.ForEach(field => target[field.Key] = field.Value);
        return target.AsObject();
    }
}
