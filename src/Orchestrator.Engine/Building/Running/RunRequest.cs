using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Containers;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Running;

/// <summary>A RUN step with everything that it needs.</summary>
internal sealed record RunRequest
{
    public required RunStep Step { get; init; }

    /// <summary>The layers of the stage, the top layer first.</summary>
    public required IReadOnlyList<string> Layers { get; init; }

    /// <summary>The platform of the programs in the layers.</summary>
    public required Platform Platform { get; init; }

    /// <summary>The sources of the bind and cache mounts, in the order of the step's mounts; null: the mount has
    /// none.</summary>
    public required IReadOnlyList<MountFiles?> Sources { get; init; }

    /// <summary>The network of the build.</summary>
    public string Network { get; init; } = "";

    /// <summary>The only destinations that RUN steps may reach; null: all.</summary>
    public IReadOnlyList<string>? Egress { get; init; }

    public IReadOnlyList<string> Hosts { get; init; } = [];

    public IsolationLevel Isolation { get; init; }

    public required BuildLimits Limits { get; init; }

    public IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Secrets { get; init; } =
        new Dictionary<string, ReadOnlyMemory<byte>>();

    public IReadOnlyCollection<string> SshIds { get; init; } = [];

    public required Func<string, CancellationToken, Task<Stream>> ConnectSsh { get; init; }
}
