using System.Text.Json.Serialization;

namespace Orchestrator.Registry.Serving;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ReferrerIndex))]
[JsonSerializable(typeof(TagList))]
[JsonSerializable(typeof(RepositoryNames))]
[JsonSerializable(typeof(ErrorList))]
internal sealed partial class RegistryJson : JsonSerializerContext;
