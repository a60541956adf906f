using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Checks;

/// <summary>A writable mount whose files do not tie its replica to a node, because a key of the file says so.</summary>
internal sealed record UntiedMount(MountedData Data, bool IsShared, bool IsDatabase)
{
    private const int MaxSlots = 100;

    public string Key => IsShared ? "x-orc-shared" : "x-orc-ephemeral";

    /// <summary>A global service has none, because its replicas never move.</summary>
    public static List<UntiedMount> Of(string stack, ServiceSpec? spec) => spec is not { Mode: ServiceMode.Replicated }
        ? [] :
    [
        .. (from mount in spec.Container.Mounts
            where !mount.ReadOnly && mount.KindOf() is MountKind.SharedPath or MountKind.Ephemeral
            from slot in Enumerable.Range(1, Math.Clamp(spec.Replicas, 1, MaxSlots))
            from data in MountedData.Of(stack, spec, slot)
            where data.Target == DataPaths.Normalize(mount.Target)
            select new UntiedMount(data, mount.Shared, DatabaseFiles.IsDatabase(spec, data))).Distinct(),
    ];
}
