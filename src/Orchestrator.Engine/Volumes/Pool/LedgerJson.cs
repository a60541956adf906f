using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace Orchestrator.Engine.Volumes.Pool;


[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ImmutableDictionary<string, GoodCopy>), TypeInfoPropertyName = "Copies")]
internal sealed partial class LedgerJson : JsonSerializerContext;
