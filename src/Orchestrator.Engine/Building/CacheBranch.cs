using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building;

/// <summary>A part of the cache for the builds of a preview. They compute the same keys as the builds of the parent,
/// and find its results. But they store under other keys, and have cache mounts of their own.</summary>
public sealed record CacheBranch(string Name)
{
    internal Digest KeyFor(Digest shared)
    {
        using var key = new StepKey($"branch {Name}");
        return key.Add(shared.Hex).Finish();
    }

    internal RunStep Separate(RunStep step) => step with { Mounts = [.. step.Mounts.Select(Separate)] };

    private RunMount Separate(RunMount mount) => mount.Kind != RunMountKind.Cache ? mount
        : mount with { Id = $"branch {Name}: {(mount.Id.Length > 0 ? mount.Id : mount.Target)}" };
}
