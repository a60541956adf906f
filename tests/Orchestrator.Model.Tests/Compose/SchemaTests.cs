using System.Reflection;
using System.Text.Json.Nodes;
using NJsonSchema;
using Orchestrator.Compose;
using Orchestrator.Compose.Exporting;
using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Yaml;
using Xunit;

namespace Orchestrator.Tests.Compose;

public sealed class SchemaTests
{
    private static readonly Task<JsonSchema> s_schema = JsonSchema.FromJsonAsync(ComposeSchema.Read());

    [Fact]
    public void The_schema_has_exactly_the_keys_of_each_reader()
    {
        var readers =
            from type in typeof(ComposeSchema).Assembly.GetTypes()
            where !type.ContainsGenericParameters
            from field in type.GetFields(BindingFlags.Static | BindingFlags.NonPublic)
            where field.FieldType.IsGenericType && field.FieldType.GetGenericTypeDefinition() == typeof(Keys<>)
            select (IEnumerable<string>)field.GetValue(null)!;
        // The loader resolves these two keys before the readers run, and refuses the content of a secret.
        var read = readers.Select(keys => keys.Contains("template_driver") ? keys.Except(["content"]) : keys);
        var described = Mappings()
            .Select(mapping => KeysOf(mapping).Select(key => key.Key).Except(["include", "extends", "content"]));

        Assert.Equal(Join(read), Join(described));

        static string Join(IEnumerable<IEnumerable<string>> tables) => string.Join('\n', tables
            .Select(keys => string.Join(' ', keys.Order(StringComparer.Ordinal))).Distinct()
            .Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Each_key_has_one_sentence() => Assert.All(
        Mappings().SelectMany(KeysOf), key => Assert.Matches(@"^[A-Z](?!.*\. ).*\.$", $"{key.Value!["description"]}"));

    [Theory]
    [MemberData(nameof(ExportTests.Examples), MemberType = typeof(ExportTests))]
    public async Task An_example_and_its_exports_fit_the_schema(string name)
    {
        var (text, spec) = ExampleFiles.All[name];

        Assert.Empty(await ValidateAsync(text));
        Assert.Empty(await ValidateAsync(ComposeExport.Of(spec).Text));
        Assert.Empty(await ValidateAsync(ComposeExport.Of(spec, hidesValues: true).Text));
    }

    [Theory]
    [InlineData("imgae: a")]
    [InlineData("x-orc-htpp: a")]
    [InlineData("x-orc-http: [{hots: a}]")]
    [InlineData("deploy: {mode: sometimes}")]
    [InlineData("deploy: {resources: {limits: {memory: [1]}}}")]
    [InlineData("read_only: perhaps")]
    [InlineData("ports: 80")]
    public async Task A_mistake_does_not_fit(string keys) =>
        Assert.NotEmpty(await ValidateAsync($"services:\n  web:\n    {keys}"));

    private static JsonObject KeysOf(JsonNode mapping) => mapping["properties"]!.AsObject();

    private static IEnumerable<JsonNode> Mappings()
    {
        var root = JsonNode.Parse(ComposeSchema.Read())!;
        return root["definitions"]!.AsObject().Select(each => each.Value!).Append(root)
            .Where(definition => definition["properties"] is not null);
    }

    private static async Task<List<string>> ValidateAsync(string text)
    {
        var schema = await s_schema;
        return [.. YamlReader.Read(text, new Origin("", "/", _ => null), new Report(""))!
            .SelectMany(root => schema.Validate(JsonOf(root)!.ToJsonString())).Select(error => $"{error}")];
    }

    private static JsonNode? JsonOf(YamlNode node) => node switch
    {
        YamlMapping mapping => new JsonObject(mapping.Entries.Select(e => KeyValuePair.Create(e.Key, JsonOf(e.Value)))),
        YamlSequence list => new JsonArray([.. list.Items.Select(JsonOf)]),
        YamlScalar { IsNull: true } => null,
        YamlScalar { IsBoolean: true } => true,
        YamlScalar { IsNumber: true } => 1,
        _ => ((YamlScalar)node).Value,
    };
}
