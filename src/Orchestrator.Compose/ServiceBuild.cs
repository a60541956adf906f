using Google.Protobuf;
using Orchestrator.Model;

namespace Orchestrator.Compose;

/// <summary>The key <c>build</c> of a service. Paths are absolute.</summary>
public sealed record ServiceBuild
{
    public required string Service { get; init; }

    /// <summary>The name for the built image.</summary>
    public string Image { get; internal set; } = "";

    /// <summary>For a preview: the name of its parent's image, whose node has the cache. Otherwise null.</summary>
    public string? ParentImage { get; internal set; }

    /// <summary>True if the file has a name for the image, so that a registry may have it, too.</summary>
    public bool IsNamed { get; internal set; }

    /// <summary>Further names for the image.</summary>
    public IReadOnlyList<string> Tags { get; internal set; } = [];

    /// <summary>The value of <c>pull_policy</c>; empty if it is not written.</summary>
    public string PullPolicy { get; internal set; } = "";

    /// <summary>A directory or a URL.</summary>
    public string Context { get; internal set; } = "";

    /// <summary>The path of the Dockerfile, which is relative if the context is a URL; null for the standard
    /// name.</summary>
    public string? Dockerfile { get; internal set; }

    /// <summary>The text of the Dockerfile; null: it is a file.</summary>
    public string? DockerfileText { get; internal set; }

    public string Target { get; internal set; } = "";

    public Dictionary<string, string> Arguments { get; } = [];

    public Dictionary<string, string> Labels { get; } = [];

    /// <summary>Further contexts: directories, URLs, images after "docker-image://", and services after
    /// "service:".</summary>
    public Dictionary<string, string> Contexts { get; } = [];

    public Dictionary<string, ByteString> Secrets { get; } = [];

    /// <summary>The SSH agents, such as "default" or "ID=SOCKET".</summary>
    public IReadOnlyList<string> Ssh { get; internal set; } = [];

    public IReadOnlyList<string> Platforms { get; internal set; } = [];

    public IReadOnlyList<string> ExtraHosts { get; internal set; } = [];

    public IReadOnlyList<string> NoCacheStages { get; internal set; } = [];

    public bool NoCache { get; internal set; }

    /// <summary>Asks the registry for newer base images.</summary>
    public bool Pull { get; internal set; }

    /// <summary>"none", "host" or the name of a network; empty: the default network.</summary>
    public string Network { get; internal set; } = "";

    public long ShmBytes { get; internal set; }

    /// <summary>The level of the service, at which the steps run, too.</summary>
    public Isolation Isolation { get; internal set; }

    /// <summary>
    /// The images of `cache_from`, such as "app:1" or "type=registry,ref=app:1". The build uses their layers instead of
    /// running the same steps again.
    /// </summary>
    public IReadOnlyList<string> CacheFrom { get; internal set; } = [];

    /// <summary>
    /// True if the image contains the cache keys of its steps, so that other builds can use it in `cache_from`.
    /// </summary>
    public bool WritesCache { get; internal set; }

    /// <summary>
    /// The longest time of a build step in milliseconds. 0 means no limit, and null means the default.
    /// </summary>
    public long? TimeoutMs { get; internal set; }

    /// <summary>Returns the build with further SSH agents, which have priority over those of the file.</summary>
    public ServiceBuild WithSsh(IEnumerable<string> agents) => this with { Ssh = [.. Ssh, .. agents] };
}
