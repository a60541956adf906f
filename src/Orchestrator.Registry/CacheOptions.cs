using Orchestrator.Oci.Registry;

namespace Orchestrator.Registry;

/// <summary>The settings of a registry that caches the images of another one.</summary>
public sealed record CacheOptions
{
    /// <summary>The other registry.</summary>
    public required RegistryAddress Upstream { get; init; }

    /// <summary>The size at which the cache removes the content that nobody has used for the longest time.</summary>
    public long BytesMax { get; init; } = 50L << 30;

    /// <summary>The file with a login for the other registry, as USER:PASSWORD. Null: it needs none.</summary>
    public string? Login { get; init; }

    /// <summary>The time for which the cache answers requests for a tag without asking the other registry
    /// again.</summary>
    public TimeSpan TagLife { get; init; } = TimeSpan.FromMinutes(1);
}
