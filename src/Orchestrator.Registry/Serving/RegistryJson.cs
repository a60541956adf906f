using System.Text.Json.Serialization;
using Orchestrator.Registry.Storing;

namespace Orchestrator.Registry.Serving;

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ManifestDocument))]
[JsonSerializable(typeof(ReferrerIndex))]
[JsonSerializable(typeof(TagList))]
[JsonSerializable(typeof(RepositoryNames))]
[JsonSerializable(typeof(ErrorList))]
internal sealed partial class RegistryJson : JsonSerializerContext;
