using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Engine.Building.Running;
using Orchestrator.Engine.Containers;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;
using Orchestrator.Outside;

namespace Orchestrator.Engine.Building;

/// <summary>The options of a build that a user has requested.</summary>
public sealed record BuildRequest
{
    /// <summary>The text of the Dockerfile.</summary>
    public required string Dockerfile { get; init; }

    /// <summary>The name of the Dockerfile for messages.</summary>
    public string Name { get; init; } = "Dockerfile";

    /// <summary>The values of `--build-arg`.</summary>
    public IReadOnlyDictionary<string, string> Arguments { get; init; } = new Dictionary<string, string>();

    /// <summary>The name or number of the wanted stage; empty for the last one.</summary>
    public string Target { get; init; } = "";

    public Platform Platform { get; init; } = Platform.Current;

    /// <summary>The names of further build contexts whose files the caller has.</summary>
    public IReadOnlyCollection<string> FileContexts { get; init; } = [];

    /// <summary>The names of the new image.</summary>
    public IReadOnlyList<ImageReference> Names { get; init; } = [];

    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>True if all steps run again, even if the cache has their results.</summary>
    public bool IgnoresCache { get; init; }

    /// <summary>The stages whose steps run again, even if the cache has their results.</summary>
    public IReadOnlyCollection<string> RenewedStages { get; init; } = [];

    /// <summary>True to ask the registries for newer versions of the base images.</summary>
    public bool Pulls { get; init; }

    public IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Secrets { get; init; } =
        new Dictionary<string, ReadOnlyMemory<byte>>();

    public IReadOnlyCollection<string> SshIds { get; init; } = [];

    /// <summary>"none", "host" or the name of a network; empty: the default network.</summary>
    public string Network { get; init; } = "";

    /// <summary>The only destinations that RUN steps may reach; null: all.</summary>
    public IReadOnlyList<string>? Egress { get; init; }

    /// <summary>The limit for the sources of ADD; null: none.</summary>
    public IDestinationLimit? Downloads { get; init; }

    /// <summary>The level of all RUN steps.</summary>
    public IsolationLevel Isolation { get; init; }

    /// <summary>Further entries for /etc/hosts, as HOST=ADDRESS.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    public BuildLimits Limits { get; init; } = new();

    /// <summary>The time of the image, and the latest time of its files; null: the build argument SOURCE_DATE_EPOCH
    /// decides.</summary>
    public DateTimeOffset? SourceDateEpoch { get; init; }

    /// <summary>Further build contexts that are images.</summary>
    public IReadOnlyDictionary<string, string> ContextImages { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// The names of those <see cref="ContextImages"/> that this machine has built. They are never pulled, because they
    /// are in no registry.
    /// </summary>
    public IReadOnlyCollection<string> LocalContexts { get; init; } = [];

    /// <summary>
    /// The images of `--cache-from`. The build uses their layers, instead of running the same steps again.
    /// </summary>
    public IReadOnlyList<ImageReference> CacheImages { get; init; } = [];

    /// <summary>
    /// True if the image contains the cache keys of its steps, so that builds on other machines can use its layers.
    /// </summary>
    public bool WritesCache { get; init; }

    /// <summary>Returns a client with the user's login for the registry of an image; null: that of the
    /// machine.</summary>
    public Func<ImageReference, CancellationToken, Task<RegistryClient?>> FindRegistryAsync { get; init; } =
        (_, _) => Task.FromResult<RegistryClient?>(null);

    /// <summary>Asks the caller for a secret that a step mounts, and that <see cref="Secrets"/> lacks.</summary>
    public Func<string, CancellationToken, Task<ReadOnlyMemory<byte>?>> FindSecretAsync { get; init; } =
        (_, _) => Task.FromResult<ReadOnlyMemory<byte>?>(null);

    /// <summary>Asks the caller whether it has an SSH agent that <see cref="SshIds"/> lacks.</summary>
    public Func<string, CancellationToken, Task<bool>> HasSshAgentAsync { get; init; } =
        (_, _) => Task.FromResult(false);

    /// <summary>Null for a user with all rights.</summary>
    public BuildScope? Scope { get; init; }

    /// <summary>Set for a build that may read the cache of its scope, but must not change it.</summary>
    public CacheBranch? Branch { get; init; }

    internal BuildSettings ToSettings() => new()
    {
        Arguments = Arguments,
        Target = Target,
        TargetPlatform = Platform,
        Contexts = [.. FileContexts, .. ContextImages.Keys],
    };
}
