using Orchestrator.Model.Rules;

namespace Orchestrator.Model.Planning;

/// <summary>Completes a part of a stack with the services that run now.</summary>
public static class StackMerge
{
    public static StackSpec Add(ClusterState state, StackSpec part)
    {
        if (state.Stacks.GetValueOrDefault(part.Name)?.Spec is not { } present)
            return part;
        // Take the specs from the services, because they may have been scaled or rolled back since the last apply.
        var kept = present.Services.Select(spec =>
            state.Services.GetValueOrDefault(ServiceIds.Of(part.Name, spec.Name)))
            .OfType<Service>().Where(service => !service.Removing).Select(service => service.Spec);
        var services = part.Services.UnionBy(kept, spec => spec.Name).OrderBy(s => s.Name, StringComparer.Ordinal)
            .ToList();
        var networks = services.SelectMany(spec => spec.Networks).Select(network => network.Network).ToHashSet();
        var secrets = present.Secrets.Where(s => s.ExternalName.Length == 0 || state.Secrets.ContainsKey(s.Version));
        var declared = present.Networks.UnionBy(part.Networks, network => network.Name);
        return new StackSpec
        {
            Name = part.Name, Services = { services },
            Networks =
                { declared.Where(n => !n.External || networks.Contains(n.Name)) },
            Volumes = { part.Volumes.UnionBy(present.Volumes, volume => volume.Name) },
            Secrets = { part.Secrets.UnionBy(secrets, secret => (secret.Kind, secret.Name)) },
        }.Clone();
    }
}
