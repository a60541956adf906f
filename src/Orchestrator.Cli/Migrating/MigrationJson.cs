using System.Text.Json.Serialization;

namespace Orchestrator.Cli.Migrating;

[JsonSerializable(typeof(MigrationPlan))]
[JsonSerializable(typeof(MoveProgress))]
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, AllowTrailingCommas = true,
    RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow)]
internal sealed partial class MigrationJson : JsonSerializerContext;
