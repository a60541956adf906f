using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orchestrator.Oci;

/// <summary>The config of an image. It has the platform, the diff ids of the layers, and the default settings of
/// containers.</summary>
public sealed record ImageConfig : IJsonOnDeserialized
{
    public DateTimeOffset? Created { get; init; }

    public string? Author { get; init; }

    public required string Architecture { get; init => field = value ?? ""; }

    public string? Variant { get; init; }

    public required string Os { get; init => field = value ?? ""; }

    [JsonPropertyName("config")]
    public ExecutionParameters? Execution { get; init; }

    [JsonPropertyName("rootfs")]
    public required RootFs RootFs { get; init; }

    /// <summary>The steps that made the image, the oldest first; null: the image does not list them.</summary>
    public IReadOnlyList<HistoryEntry>? History { get; init => field = JsonNulls.Skip(value); }

    /// <summary>
    /// The cache keys of the steps in <see cref="History"/>, in the same order. A build on another machine can use the
    /// layer of a step with the same key. The list is null if the image was built without keys.
    /// </summary>
    [JsonPropertyName("io.orchestrator.cache.v1")]
    public IReadOnlyList<string>? StepKeys { get; init => field = JsonNulls.Skip(value); }

    [JsonIgnore]
    public Platform Platform => new(Os, Architecture, Variant);

    /// <summary>The digests of the uncompressed layers, the lowest layer first.</summary>
    [JsonIgnore]
    public IReadOnlyList<Digest> DiffIds => RootFs.DiffIds;

    [JsonIgnore]
    public IReadOnlyList<string> Entrypoint => Execution?.Entrypoint ?? [];

    [JsonIgnore]
    public IReadOnlyList<string> Cmd => Execution?.Cmd ?? [];

    /// <summary>Variables in the form "NAME=value".</summary>
    [JsonIgnore]
    public IReadOnlyList<string> Env => Execution?.Env ?? [];

    /// <summary>Accepts "uid", "uid:gid", "name" and "name:group"; empty: root.</summary>
    [JsonIgnore]
    public string User => Execution?.User ?? "";

    [JsonIgnore]
    public string WorkingDir => Execution?.WorkingDir ?? "";

    /// <summary>A signal such as "SIGTERM" or "15"; null: the image does not set one.</summary>
    [JsonIgnore]
    public string? StopSignal => Execution?.StopSignal;

    /// <summary>The paths in the container that need a volume.</summary>
    [JsonIgnore]
    public IReadOnlyCollection<string> Volumes => Execution?.Volumes is { } volumes ? volumes.Keys : [];

    /// <summary>Returns, in order, the paths that need a volume and are not among the given mount targets.</summary>
    public IEnumerable<string> VolumesBeside(IEnumerable<string> targets) => VolumesBeside(Volumes, targets);

    /// <summary>Returns the given volumes of an image, except those at whose paths a mount already exists. This is for
    /// callers that know the volumes, but do not have the image's config.</summary>
    public static IEnumerable<string> VolumesBeside(IEnumerable<string> volumes, IEnumerable<string> targets)
    {
        var mounted = targets.Select(t => t.TrimEnd('/')).ToHashSet(StringComparer.Ordinal);
        return volumes.Select(v => v.TrimEnd('/')).Where(v => v.StartsWith('/') && !mounted.Contains(v))
            .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);
    }

    /// <summary>Ports such as "80/tcp".</summary>
    [JsonIgnore]
    public IReadOnlyCollection<string> ExposedPorts => Execution?.ExposedPorts is { } ports ? ports.Keys : [];

    [JsonIgnore]
    public IReadOnlyDictionary<string, string> Labels => Execution?.Labels ?? s_noLabels;

    [JsonIgnore]
    public ImageHealthcheck? Healthcheck => Execution?.Healthcheck;

    private static readonly Dictionary<string, string> s_noLabels = [];

    void IJsonOnDeserialized.OnDeserialized() => JsonNulls.Refuse(RootFs, "rootfs");
}

/// <summary>The "config" object in an image's config. Null: the image does not set the value.</summary>
public sealed record ExecutionParameters
{
    [JsonPropertyName("User")]
    public string? User { get; init; }

    [JsonPropertyName("ExposedPorts")]
    public Dictionary<string, JsonElement>? ExposedPorts { get; init; }

    [JsonPropertyName("Env")]
    public IReadOnlyList<string>? Env { get; init => field = JsonNulls.Skip(value); }

    [JsonPropertyName("Entrypoint")]
    public IReadOnlyList<string>? Entrypoint { get; init => field = JsonNulls.Skip(value); }

    [JsonPropertyName("Cmd")]
    public IReadOnlyList<string>? Cmd { get; init => field = JsonNulls.Skip(value); }

    [JsonPropertyName("Volumes")]
    public Dictionary<string, JsonElement>? Volumes { get; init; }

    [JsonPropertyName("WorkingDir")]
    public string? WorkingDir { get; init; }

    [JsonPropertyName("Labels")]
    public Dictionary<string, string>? Labels { get; init => field = JsonNulls.Empty(value); }

    [JsonPropertyName("StopSignal")]
    public string? StopSignal { get; init; }

    /// <summary>The program that runs commands in text form, such as ["/bin/bash", "-c"].</summary>
    [JsonPropertyName("Shell")]
    public IReadOnlyList<string>? Shell { get; init => field = JsonNulls.Skip(value); }

    [JsonPropertyName("Healthcheck")]
    public ImageHealthcheck? Healthcheck { get; init; }

    /// <summary>Dockerfile instructions that run when another image is built from this one.</summary>
    [JsonPropertyName("OnBuild")]
    public IReadOnlyList<string>? OnBuild { get; init => field = JsonNulls.Skip(value); }
}

/// <summary>Docker's health check in an image's config. Times are in nanoseconds; 0: the default.</summary>
public sealed record ImageHealthcheck
{
    /// <summary>The command, which begins with "CMD" or "CMD-SHELL". "NONE" turns health checks off.</summary>
    [JsonPropertyName("Test")]
    public IReadOnlyList<string>? Test { get; init => field = JsonNulls.Skip(value); }

    [JsonPropertyName("Interval")]
    public long Interval { get; init; }

    [JsonPropertyName("Timeout")]
    public long Timeout { get; init; }

    [JsonPropertyName("StartPeriod")]
    public long StartPeriod { get; init; }

    [JsonPropertyName("StartInterval")]
    public long StartInterval { get; init; }

    [JsonPropertyName("Retries")]
    public int Retries { get; init; }
}

public sealed record RootFs
{
    public string Type { get; init; } = "layers";

    [JsonPropertyName("diff_ids")]
    public required IReadOnlyList<Digest> DiffIds { get; init => field = value ?? []; }
}
