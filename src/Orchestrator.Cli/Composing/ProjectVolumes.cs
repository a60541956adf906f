using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Cli.Composing;

/// <summary>Finds the volumes that <c>down -v</c> and <c>rm -v</c> remove. Bind mounts, external volumes and the data
/// of other stacks are never among them.</summary>
/// <param name="owners">The services whose volumes go.</param>
internal sealed class ProjectVolumes(DeployedProject project, IReadOnlyList<Service> owners)
{
    /// <summary>The compose file, or null if the deployed services must tell what is declared.</summary>
    public StackSpec? File { get; init; }

    /// <summary>False means only anonymous volumes.</summary>
    public bool WithNamed { get; init; }

    /// <summary>True if the mounts of the file's active services count, also of those that are not deployed.</summary>
    public bool WithAllOfFile { get; init; }

    /// <summary>True if declared volumes go even if no service mounts them.</summary>
    public bool WithUnmounted { get; init; }

    private IEnumerable<MountSpec> AllMounts => MountsOf(project.Services);

    public async Task<List<ClusterVolume>> FindAsync(Session session, CancellationToken stop) =>
        Choose(await ClusterVolumes.ListAsync(session, [], sizes: false, stop));

    public List<ClusterVolume> Choose(IEnumerable<ClusterVolume> all)
    {
        var (declared, spared) = (WithNamed ? FindDeclared() : [], FindSpared());
        bool IsIn(List<string> names, ClusterVolume volume) => names.Exists(name => Means(name, volume));
        return
        [
            .. from volume in all
               where !DataPaths.IsPath(volume.Name) && !volume.Copy.LeftBehind && !IsIn(spared, volume)
               where IsIn(declared, volume) || IsAnonymous(volume)
               where volume.Stack == project.Stack || volume.KnownAs.Length > 0 || volume.Stack.Length == 0
               where volume.Services.Concat(volume.UsedBy).All(user => ServiceIds.StackOf(user) == project.Stack)
               select volume,
        ];
    }

    private static IEnumerable<MountSpec> MountsOf(IEnumerable<Service> services) =>
        services.SelectMany(service => service.Spec.Container.Mounts);

    // With a stable identity, each slot has a volume whose name ends with its number.
    private static bool Means(string name, ClusterVolume volume)
    {
        var present = volume.KnownAs.Length > 0 ? volume.KnownAs : volume.Name;
        return present == name || (Names.IsSlotOf(present, out var common) && common == name);
    }

    private bool IsAnonymous(ClusterVolume volume) => volume.KnownAs.Length == 0 && VolumeNames.IsOfSlot(volume.Name)
        && volume.Name.Split('.').Select(part => int.TryParse(part, out var slot) ? slot : 0).Any(slot =>
            owners.Any(service => volume.Name.StartsWith(
                VolumeNames.SlotPrefix(project.Stack, service.Name, slot), StringComparison.Ordinal)));

    private List<string> FindDeclared()
    {
        var ofFile = WithAllOfFile ? File?.Services.SelectMany(service => service.Container.Mounts) : null;
        var mounted = NamesOf([.. MountsOf(owners), .. ofFile ?? []]);
        var written = File?.Volumes.Where(volume => volume.ExternalName.Length == 0)
            .Select(volume => volume.Id.Length > 0 ? volume.Id : $"{project.Stack}_{volume.Name}").ToList() ?? mounted;
        return WithUnmounted ? written : [.. written.Intersect(mounted)];
    }

    // The file and the deployed stack may disagree, and either one protects a volume.
    private List<string> FindSpared() =>
    [
        .. File?.Volumes.Select(volume => volume.ExternalName) ?? [],
        .. NamesOf(AllMounts.Where(mount => mount.External || mount.DriverOptions.Count > 0)),
        .. NamesOf(MountsOf(project.Services.Except(owners).Where(other => !WithAllOfFile || !HasLeft(other)))),
    ];

    // A job of an inactive profile that has ended must not keep the data of the active services.
    private bool HasLeft(Service service) => project.Chosen.Contains(service) || !project.IsActive(service.Name);

    private List<string> NamesOf(IEnumerable<MountSpec> mounts) =>
        [.. mounts.Select(mount => VolumeNames.Of(project.Stack, mount)).OfType<string>()];
}
