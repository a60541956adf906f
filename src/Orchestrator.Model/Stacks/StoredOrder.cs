using Google.Protobuf.Collections;
using Orchestrator.Model.Egress;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Gives lists whose order has no meaning their stored order, because another one would count as a change, and
/// might replace replicas.</summary>
public static class StoredOrder
{
    public static void Keep(ClusterState state, StackSpec stack)
    {
        foreach (var service in stack.Services)
            if (state.Services.GetValueOrDefault(ServiceIds.Of(stack.Name, service.Name))?.Spec is { } running)
            {
                Keep(running, service);
                Keep(running.Container, service.Container);
            }
    }

    /// <summary>An exported file cannot always tell the order, because one list comes from several keys.</summary>
    internal static void Keep(StackSpec stored, StackSpec spec)
    {
        Keep(stored.Services, spec.Services, service => service.Name);
        Keep(stored.Networks, spec.Networks, network => network.Name);
        Keep(stored.Secrets, spec.Secrets, secret => $"{secret.Kind} {secret.Name}");
        var pairs = stored.Services.Join(spec.Services, s => s.Name, s => s.Name, (known, service) => (known, service));
        foreach (var (known, service) in pairs)
        {
            Keep(known.Container.Mounts, service.Container.Mounts, mount => mount.Target);
            Keep(known.Container.Secrets, service.Container.Secrets, mount => mount.Target);
            Keep(known.DependsOn, service.DependsOn, dependency => dependency.Service);
            Keep(known.Affinity, service.Affinity, name => name);
            Keep(known.Allow?.Services ?? [], service.Allow?.Services ?? [], name => name);
        }
    }

    private static void Keep(ServiceSpec running, ServiceSpec spec)
    {
        KeepIfAlike(running.Ports, spec.Ports, port => $"{port}");
        KeepIfAlike(running.DependsOn, spec.DependsOn, dependency => dependency.Service);
        KeepIfAlike(running.Constraints, spec.Constraints, text => text);
        KeepIfAlike(running.Affinity, spec.Affinity, name => name);
        KeepIfAlike(running.AntiAffinity, spec.AntiAffinity, name => name);
        if (EgressLists.AreAlike(spec.Egress, running.Egress))
            spec.Egress = running.Egress.Clone();
    }

    private static void Keep(ContainerSpec running, ContainerSpec spec)
    {
        KeepIfAlike(running.Mounts, spec.Mounts, mount => mount.Target);
        KeepIfAlike(running.Secrets, spec.Secrets, mount => mount.Target);
        KeepIfAlike(running.CapAdd, spec.CapAdd, name => name);
        KeepIfAlike(running.CapDrop, spec.CapDrop, name => name);
        KeepIfAlike(running.GroupAdd, spec.GroupAdd, name => name);
        KeepIfAlike(running.Ulimits, spec.Ulimits, limit => limit.Name);
        KeepIfAlike(running.Devices, spec.Devices, device => $"{device}");
        KeepIfAlike(running.DeviceRules, spec.DeviceRules, rule => rule);
        // Entries with the same name keep the order of the file, because one of them has priority.
        KeepIfAlike(running.ExtraHosts, spec.ExtraHosts, entry => entry.Split(':')[0]);
        KeepIfAlike(running.SecurityOptions, spec.SecurityOptions, option => option.Split('=', ':')[0]);
    }

    private static void KeepIfAlike<T>(RepeatedField<T> stored, RepeatedField<T> items, Func<T, string> keyOf)
    {
        if (items.Count > 1 && items.Select(keyOf).ToHashSet().SetEquals(stored.Select(keyOf)))
            Keep(stored, items, keyOf);
    }

    private static void Keep<T>(RepeatedField<T> stored, RepeatedField<T> items, Func<T, string> keyOf)
    {
        var places = stored.Index().DistinctBy(each => keyOf(each.Item)).ToDictionary(e => keyOf(e.Item), e => e.Index);
        var ordered = items.OrderBy(item => places.GetValueOrDefault(keyOf(item), int.MaxValue)).ToList();
        items.Clear();
        items.Add(ordered);
    }
}
