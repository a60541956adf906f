using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Caching;

/// <summary>A result in the cache, with its key and the time of its last use.</summary>
internal sealed record CachedResult(Digest Key, StepResult Result, DateTimeOffset UsedAt);
