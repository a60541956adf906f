namespace Orchestrator.Model.Specs;

/// <summary>Decides whether a change of a service's spec needs new replicas, or whether the running ones can
/// stay.</summary>
internal static class SpecDifference
{
    /// <summary>Returns whether running replicas must be replaced. They stay if only fields changed that the container
    /// does not see, such as the number of replicas, labels, routes, policies and start conditions. A new constraint
    /// moves only replicas on nodes that it does not allow. Other placement rules apply only to new replicas.</summary>
    public static bool ReplacesReplicas(ServiceSpec before, ServiceSpec after) =>
        !OfTheReplica(before).Equals(OfTheReplica(after)) || BeginsToKeep(before, after)
        || LeaseOf(before.WithoutDefaults()) != LeaseOf(after.WithoutDefaults());

    /// <summary>From format level 5, running replicas also take an edit of their egress list, and a name that pins
    /// the digest which they run.</summary>
    public static bool ReplacesReplicas(ServiceSpec before, ServiceSpec after, int level)
    {
        if (level < FormatLevel.Fifth)
            return ReplacesReplicas(before, after);
        var taken = after.Clone();
        if (before.Egress is not null && after.Egress is not null)
            taken.Egress = before.Egress;
        if (before.Container is { } old && after.Container is { } next && PinnedImage(old) == PinnedImage(next))
            taken.Container.Image = old.Image;
        return ReplacesReplicas(before, taken);
    }

    public static string PinnedImage(ContainerSpec container) =>
        container.ImageDigest.Length == 0 || container.Image.Split('@')[^1] == container.ImageDigest
            ? container.Image : $"{container.Image}@{container.ImageDigest}";

    private static (long, long) LeaseOf(ServiceSpec spec) =>
        (StableIdentity.FenceAfterMs(spec), StableIdentity.LeaseMs(spec));

    // When a replica is placed, the state records which node has the data of its volumes. Ephemeral volumes and shared
    // paths have no such record. So when a mount loses this mark, new replicas are needed to create the record.
    private static bool BeginsToKeep(ServiceSpec before, ServiceSpec after) =>
        before.Container is { } old && after.Container is { } next && old.Mounts.Zip(next.Mounts)
            .Any(m => (m.First.Ephemeral && !m.Second.Ephemeral) || (m.First.Shared && !m.Second.Shared));

    private static ServiceSpec OfTheReplica(ServiceSpec spec)
    {
        // A replica keeps the lease of its own spec, so a default may wait for its successor.
        var part = DefaultKeys.Clear(spec.Clone());
        part.Replicas = 0;
        part.Labels.Clear();
        part.Restart = null;
        part.DrainMs = 0;
        part.VolumeOverlap = part.HasLease = false;
        part.Update = part.Rollback = null;
        part.Autoscale = null;
        part.AutoUpdate = null;
        part.Raised = null;
        (part.Sleep, part.StaysAwake) = (null, false);
        part.DependsOn.Clear();
        part.Job = null;
        part.Http.Clear();
        part.ImagePlatforms.Clear();
        PlacementRules.Clear(part);
        part.DnsRoundRobin = part.PreferLocal = part.Sticky = false;
        part.Allow = null;
        if (part.Container is { } container)
        {
            container.PullPolicy = "";
            container.UnnamedVolumes.Clear();
            foreach (var mount in container.Mounts)
                (mount.Ephemeral, mount.Shared, mount.NoBackup, mount.Standby) =
                    (false, false, false, mount.Standby is null ? null : new());
        }
        var hostPorts = part.Ports.Where(p => p.Mode == PortMode.Host).ToList();
        part.Ports.Clear();
        part.Ports.AddRange(hostPorts);
        foreach (var port in part.Ports)
            port.Name = "";
        foreach (var network in part.Networks)
        {
            network.Aliases.Clear();
            (network.Address, network.HidesName) = ("", false);
        }
        return part;
    }
}
