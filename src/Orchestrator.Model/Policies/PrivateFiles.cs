using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Policies;

/// <summary>Lets a stack mount read-only files of its project without a permit. A node prefers its own path to the sent
/// files, so these mounts get a path that no node has.</summary>
public static class PrivateFiles
{
    public static bool IsReadOnly(Delivery delivery) => delivery is Delivery.ReadOnlyFile or Delivery.ReadOnlyDirectory;

    /// <param name="staysOnNodes">Returns whether a path keeps its meaning on the nodes.</param>
    /// <param name="untouched">The services that keep their paths, because a move would replace them.</param>
    public static void Move(StackSpec stack, Func<string, bool> staysOnNodes, IEnumerable<string>? untouched = null)
    {
        var moved = stack.Services.ExceptBy(untouched ?? [], service => service.Name);
        foreach (var mount in moved.SelectMany(service => service.Container.Mounts))
            if (IsCopy(mount) && !IsPrivate(stack.Name, mount) && !staysOnNodes(mount.Files.Path))
                mount.Source = mount.Files.Path = MovedPath(stack.Name, mount);
    }

    /// <summary>Lets a client send a stored spec again with new files, which it offers under their written paths.
    /// </summary>
    public static void MoveBack(StackSpec stack, ProjectOffer? offer)
    {
        var offered = (offer?.Paths ?? []).SelectMany(path => path.Sources).ToHashSet();
        foreach (var mount in stack.Services.SelectMany(service => service.Container?.Mounts ?? []))
            if (IsPrivate(stack.Name, mount) && offered.Contains(PrivatePaths.AsWritten(mount.Source)))
                mount.Source = mount.Files.Path = PrivatePaths.AsWritten(mount.Source);
    }

    /// <summary>Leaves equal files at their private path, so that no answer of a node restarts a service.</summary>
    public static void KeepMoved(ClusterState state, StackSpec stack)
    {
        foreach (var spec in stack.Services)
        {
            var known = state.Services.GetValueOrDefault(ServiceIds.Of(stack.Name, spec.Name))?.Spec;
            foreach (var mount in spec.Container.Mounts.Where(IsCopy))
                if (SentMounts.Of(known).Contains(new SentFiles(mount.Files) { Path = MovedPath(stack.Name, mount) }))
                    mount.Source = mount.Files.Path = MovedPath(stack.Name, mount);
        }
    }

    /// <summary>Returns the spec by which the permits of a return are judged. The files of the version that a
    /// deployer's unfinished update replaces need none, because that version would otherwise still run.</summary>
    public static ServiceSpec ForReturn(Service service, ServiceSpec earlier)
    {
        var ran = service.LastWorking();
        if (service.Rollout is not { Confined: true, RolledBack: 0, State: not RolloutState.RolloutComplete }
            || ran?.Spec.Container.Equals(earlier.Container) != true)
            return earlier;
        var stack = new StackSpec { Name = service.Stack, Services = { earlier.Clone() } };
        Move(stack, _ => false);
        return stack.Services[0];
    }

    internal static bool IsPrivate(string stack, MountSpec mount) => IsCopy(mount) && mount.Source == mount.Files.Path
        && Permits.Matches(PrivatePaths.Of(stack, "/*"), mount.Source);

    private static string MovedPath(string stack, MountSpec mount) => PrivatePaths.Of(stack, mount.Files.Path);

    private static bool IsCopy(MountSpec mount) =>
        mount is { Type: MountType.Bind, ReadOnly: true, Subpath: "", Files: { } files } && IsReadOnly(files.Delivery);
}
