using Google.Protobuf.Collections;

namespace Orchestrator.Model.Stacks;

/// <summary>Gives the lists of an exported stack their stored order. A file cannot always tell it, because one list
/// comes from several keys, and another order of mounts would replace the replicas.</summary>
internal static class StoredOrder
{
    public static void Keep(StackSpec stored, StackSpec spec)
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

    private static void Keep<T>(RepeatedField<T> stored, RepeatedField<T> items, Func<T, string> keyOf)
    {
        var places = stored.Index().DistinctBy(each => keyOf(each.Item)).ToDictionary(e => keyOf(e.Item), e => e.Index);
        var ordered = items.OrderBy(item => places.GetValueOrDefault(keyOf(item), int.MaxValue)).ToList();
        items.Clear();
        items.Add(ordered);
    }
}
