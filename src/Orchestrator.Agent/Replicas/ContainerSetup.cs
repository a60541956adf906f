using Orchestrator.Agent.Volumes;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Networks;
using Orchestrator.Engine.Volumes;
using Orchestrator.Local;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Volumes;
using Orchestrator.Oci;

namespace Orchestrator.Agent.Replicas;

/// <summary>Translates a replica's spec into options for its container on this node.</summary>
public static class ContainerSetup
{
    /// <param name="replica">The replica.</param>
    /// <param name="image">The replica's image, which this node has already.</param>
    /// <param name="attachment">The replica's network, or null if it uses the machine's network.</param>
    /// <param name="secrets">The files of its secrets and configs.</param>
    /// <exception cref="ContainerException">A value of the spec is invalid.</exception>
    public static ContainerOptions Of(Assignment replica, StoredImage image, Attachment? attachment, IReadOnlyList<ContainerMount>? secrets = null)
    {
        var spec = replica.Spec.Container;
        var options = SpecMeaning.Of(spec, replica.ReplicaId, image, replica.Spec.NetworkMode, attachment);
        return options with
        {
            Mounts = [.. spec.Mounts.Concat(Unnamed(spec, image.Config)).Select(m => Mount(replica, m)), .. secrets ?? []],
            Limits = Limits(replica.Spec),
            SuppliesZone = true,
            LogDriver = SpecMeaning.DriverOf(
                spec.Log, $"{replica.Stack}_{replica.Service}.{replica.Slot}", replica.ReplicaId, spec.Image),
            Input = replica.AwaitsClient && spec.StdinOpen && !spec.Tty ? ContainerInput.UntilDetach : options.Input,
            Gpus = SpecMeaning.Gpus(spec, replica.Gpus),
            // Programs of a replica cannot gain privileges, for example by a set-uid bit, unless the compose file
            // allows it. In containers of `orc run`, they can by default.
            NoNewPrivileges = !spec.SecurityOptions.Any(o => o is "no-new-privileges:false" or "no-new-privileges=false"),
            // Use the agent's DNS server, because it knows the services. It forwards queries for other names to the
            // name servers of the spec.
            Dns = attachment?.DnsServer is { } server ? options.Dns with { Servers = [server] } : options.Dns,
        };
    }

    public static TimeSpan Grace(ContainerSpec spec) => TimeSpan.FromMilliseconds(spec.StopGracePeriodMs > 0 ? spec.StopGracePeriodMs : 10_000);

    /// <summary>Returns the networks of the replica in the order of the spec.</summary>
    public static IReadOnlyList<NetworkJoin> Networks(Assignment replica) =>
        [.. replica.Spec.Networks.Select(n => new NetworkJoin(NetworkNames.IdOf(replica.Stack, n), n.GatewayPriority, n.InterfaceName))];

    // Returns the limits of the container. If the service reserves memory, the kernel protects it: when the machine
    // runs short of memory, it first takes memory from other containers.
    private static ContainerLimits Limits(ServiceSpec spec)
    {
        var limits = SpecMeaning.Limits(spec.Limits);
        return limits.MemoryReservationBytes > 0 || spec.Reservations is null ? limits : limits with { MemoryReservationBytes = spec.Reservations.MemoryBytes };
    }

    private static ContainerMount Mount(Assignment replica, MountSpec mount) => mount.Type switch
    {
        MountType.Bind => new BindMount(mount.Source, mount.Target, mount.ReadOnly, mount.CreateHostPath)
        {
            Propagation = mount.Propagation,
            // Git and the dashboard store no owners.
            IsGivenToUser = !mount.ReadOnly && DataPaths.IsChosenByCluster(mount.Source),
            // An empty directory of a project is not sent, and its owner is lost with it.
            IsGivenIfNew = !mount.ReadOnly && DataPaths.IsInProject(mount.Source, replica.ProjectHome),
        },
        MountType.Tmpfs => SpecMeaning.Tmpfs(mount),
        _ => Volume(VolumeNames.Of(replica.Stack, mount) ?? UnnamedVolume(replica, mount.Target), replica, mount),
    };

    /// <summary>Returns the name of the volume for a path for which the compose file names none. Successors of the
    /// replica use the same volume. Returns null if the volume is removed together with its container.</summary>
    public static string? UnnamedVolume(Assignment replica, string target) =>
        VolumeNames.KeepsUnnamed(replica.Service, replica.Spec) ? VolumeNames.OfSlot(replica.Stack, replica.Service, replica.Slot, target) : null;

    // Returns the mounts for which the compose file names no volume. The image's volumes are included, because a spec
    // that an earlier release has stored does not list them.
    private static IEnumerable<MountSpec> Unnamed(ContainerSpec spec, ImageConfig image)
    {
        var mounted = spec.Mounts.Select(m => m.Target).Concat(spec.Secrets.Select(s => s.Target)).ToList();
        return image.VolumesBeside(mounted).Union(spec.UnnamedVolumes.Except(mounted), StringComparer.Ordinal).Select(path => new MountSpec { Type = MountType.Volume, Target = path });
    }

    private static VolumeMount Volume(string? name, Assignment replica, MountSpec mount) =>
        ContainerVolumes.Of(name, mount, name is null ? null : replica.FoundVolumes.GetValueOrDefault(name));
}
