using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Describes a stack as it is now. Its last apply does not, because services can be scaled, rolled back and
/// removed.</summary>
public static class PresentStacks
{
    /// <returns>The spec, which is empty for an unknown stack. An external secret has a version only if its services
    /// lack the newest one.</returns>
    public static StackSpec Of(ClusterState state, string name)
    {
        var present = WithVersions(state, name);
        var behind = present.Services.SelectMany(SecretsIn)
            .Concat(present.Secrets.Select(secret => (secret.Kind, secret.Name, secret.Version)))
            .Where(secret => state.Secrets.GetValueOrDefault(secret.Version) is { Newest: false })
            .Select(secret => (secret.Kind, secret.Name)).ToHashSet();
        foreach (var secret in present.Secrets.Where(secret => secret.ExternalName.Length > 0))
            secret.Version = behind.Contains((secret.Kind, secret.Name)) ? secret.Version : "";
        // No file may depend on a service that has been removed.
        var names = present.Services.Select(service => service.Name).ToHashSet();
        foreach (var dependencies in present.Services.Select(service => service.DependsOn))
            foreach (var removed in dependencies.Where(each => !names.Contains(each.Service)).ToList())
                dependencies.Remove(removed);
        return present;
    }

    /// <summary>Returns the stack in the form of an apply, in which each secret has its version.</summary>
    public static StackSpec WithVersions(ClusterState state, string name)
    {
        var applied = state.Stacks.GetValueOrDefault(name)?.Spec ?? new StackSpec();
        var services = applied.Services.Select(listed => SpecOf(state, name, listed)).OfType<ServiceSpec>()
            .Select(StackDemands.WithoutDemands).ToList();
        // A service that was rolled back can use objects that the stack no longer lists.
        var networks = services.SelectMany(service => service.Networks).Select(used => NetworkOf(state, name, used));
        var secrets = services.SelectMany(SecretsIn).Select(used => SecretOf(state, used)).OfType<SecretSpec>();
        return new StackSpec
        {
            Name = name, Services = { services }, Volumes = { VolumesOf(applied, services) },
            Preview = applied.Preview, Defaults = applied.Defaults,
            Networks = { applied.Networks.UnionBy(networks, network => network.Name) },
            Secrets = { applied.Secrets.UnionBy(secrets, secret => (secret.Kind, secret.Name)) },
        }.Clone();
    }

    internal static IEnumerable<(SecretKind Kind, string Name, string Version)> SecretsIn(ServiceSpec service) =>
    [
        .. service.Container.Secrets.Select(mount => (mount.Kind, mount.Source, mount.Version)),
        .. service.Http.Where(route => route.Certificate.Length > 0)
            .Select(route => (SecretKind.Secret, route.Certificate, route.CertificateVersion)),
        .. service.Http.SelectMany(route => route.OptionSecrets()).Select(s => (s.Key().Kind, s.Name, s.Version)),
    ];

    // The number that the autoscaler has chosen is no setting, and an apply keeps it anyway.
    private static ServiceSpec? SpecOf(ClusterState state, string stack, ServiceSpec listed)
    {
        if (state.Services.GetValueOrDefault(ServiceIds.Of(stack, listed.Name)) is not { Removing: false } service)
            return null;
        return service.Spec.Autoscale is not { } scale ? service.Spec
            : new ServiceSpec(service.Spec) { Replicas = Math.Max(scale.Min, Math.Min(listed.Replicas, scale.Max)) };
    }

    private static NetworkSpec NetworkOf(ClusterState state, string stack, NetworkAttachment joined)
    {
        var id = NetworkNames.IdOf(stack, joined);
        return state.Networks.GetValueOrDefault(id) is { } own && own.Stack == stack
            ? new NetworkSpec
            {
                Name = joined.Network, Id = joined.NetworkId, Labels = { own.Labels }, Internal = own.Internal,
                Attachable = own.Attachable, Encrypted = own.Encrypted, Ipv6 = own.Ipv6Subnet.Length > 0,
            }
            : new NetworkSpec { Name = joined.Network, Id = id, External = true };
    }

    private static SecretSpec? SecretOf(ClusterState state, (SecretKind Kind, string Name, string Version) used) =>
        state.Secrets.GetValueOrDefault(used.Version) is not { } stored ? null : new SecretSpec
        {
            Name = used.Name, Kind = used.Kind, Version = used.Version,
            Template = stored is { Stack.Length: > 0, Template: true },
            ExternalName = stored.Stack.Length == 0 ? stored.Name : "",
        };

    // Each mount has a copy of its volume's settings, which a rollback restores.
    private static List<VolumeSpec> VolumesOf(StackSpec applied, List<ServiceSpec> services)
    {
        var volumes = applied.Volumes.Clone().ToList();
        var mounts = services.SelectMany(service => service.Container.Mounts)
            .Where(mount => mount is { Type: MountType.Volume, Source.Length: > 0 });
        foreach (var mount in mounts.DistinctBy(mount => (mount.Source, mount.External)))
        {
            var volume = volumes.Find(known => (mount.External ? known.ExternalName : known.Name) == mount.Source);
            if (volume is null)
                volumes.Add(volume = new VolumeSpec { Name = mount.Source });
            (volume.Id, volume.Ephemeral, volume.Standby) = (mount.VolumeId, mount.Ephemeral, mount.Standby);
            (volume.NoBackup, volume.Shared) = (mount.NoBackup, mount.SharedVolume);
            volume.ExternalName = mount.External ? mount.Source : "";
            volume.DriverOptions.Clear();
            volume.DriverOptions.Add(mount.DriverOptions);
        }
        return [.. volumes.DistinctBy(volume => volume.Name)];
    }
}
