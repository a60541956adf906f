using Orchestrator.Model.Egress;
using Orchestrator.Model.Specs;

namespace Orchestrator.Model.Isolating;

/// <summary>Finds the settings that would defeat the level or the egress lists of a service.</summary>
public static class IsolationConflicts
{
    private static readonly string[] s_kernelCapabilities =
        ["ALL", "SYS_ADMIN", "SYS_MODULE", "SYS_RAWIO", "SYS_BOOT", "BPF", "DAC_READ_SEARCH"];

    /// <returns>The compose key of each setting, such as "pre_stop/0/privileged", and the rest of a sentence.</returns>
    public static IEnumerable<(string Key, string Problem)> Of(ServiceSpec spec)
    {
        var refused = LevelTable.RowsOf(spec, LevelEffect.Refused);
        var ofLevel = With(LevelOf(spec), refused.SelectMany(row => row.Explain(spec)));
        var ofList = spec.HasEgressList() ? With(ListOf(spec), OfList(spec)) : [];
        return ofLevel.Concat(ofList).DistinctBy(conflict => conflict.Key);
    }

    /// <summary>Returns a sentence for each setting that does less at the service's level.</summary>
    public static IEnumerable<string> Warnings(ServiceSpec spec) =>
        from row in LevelTable.RowsOf(spec, LevelEffect.Warns)
        from use in row.Find(spec)
        let setting = use.Value.Length == 0 ? use.Key : $"{use.Key} {use.Value}"
        select $"{setting} does not work as usual with the isolation {spec.IsolationLevel().Word()}, because "
            + row.Reason;

    public static IEnumerable<string> Warnings(ContainerSpec container) =>
        Warnings(new ServiceSpec { Container = container });

    /// <summary>Services that share a namespace can act for each other, so they need the same limits.</summary>
    public static IEnumerable<(string Key, string Problem)> OfLinks(ServiceSpec spec, IEnumerable<ServiceSpec> all) =>
        from link in SettingUses.Namespaces(spec)
        let name = SidecarLinks.OwnerIn(link.Mode)
        where name is not null
        from owner in all.Where(other => other.Name == name)
        let key = FindDifference(spec, owner)
        where key is not null
        select (link.Key, $"joins service {name}, which has another {key}; give both the same");

    internal static IEnumerable<string> Errors(ServiceSpec spec, IEnumerable<ServiceSpec> all) =>
        ValueErrors(spec.IsolationLevel(), spec.Egress)
            .Concat(Of(spec).Concat(OfLinks(spec, all)).Select(c => $"{c.Key.Replace('/', '.')} {c.Problem}"))
            .Select(error => $"service {spec.Name}: {error}");

    internal static IEnumerable<string> ValueErrors(Isolation level, EgressList? list)
    {
        if (!Enum.IsDefined(level))
            yield return $"isolation is {(int)level}; it must be {IsolationLevels.Accepted}";
        if (list?.Allowed.Count > EgressLists.EntriesMost)
            yield return $"the egress list has {list.Allowed.Count} entries; it may have {EgressLists.EntriesMost}";
        else if (list?.Allowed.FirstOrDefault(entry => EgressEntry.Error(entry) is not null) is { } bad)
            yield return $"the egress list has '{ShortText.Of(bad, 60)}'; {EgressEntry.Error(bad)}";
    }

    private static string? FindDifference(ServiceSpec spec, ServiceSpec owner)
    {
        if (spec.IsolationLevel() != owner.IsolationLevel())
            return IsolationLevels.Key;
        return Equals(spec.Egress, owner.Egress) ? null : IsolationLevels.EgressKey;
    }

    private static string LevelOf(ServiceSpec spec) => spec.Raised is null
        ? $"`{IsolationLevels.Key}: {spec.IsolationLevel().Word()}`"
        : $"the isolation {spec.IsolationLevel().Word()}, which the cluster's owner demands";

    private static string ListOf(ServiceSpec spec) =>
        spec.DemandedEgress is null ? $"`{IsolationLevels.EgressKey}`" : "the egress list of the cluster's owner";

    private static IEnumerable<(string Key, string Problem)> With(
        string limit, IEnumerable<(string Key, string Reason)> settings) =>
        settings.Select(setting => (setting.Key, $"cannot be used with {limit}, because {setting.Reason}"));

    private static IEnumerable<(string Key, string Reason)> OfList(ServiceSpec spec)
    {
        foreach (var setting in LevelTable.OfNode.SelectMany(row => row.Explain(spec)))
            yield return setting;
        if (spec.IsolationLevel() == Isolation.None
            && SettingUses.CapabilitiesOf(spec).Intersect(s_kernelCapabilities).Any())
            yield return ("cap_add", LevelTable.OpensNode);
        if (spec.DemandedEgress is { } list && !spec.Container.Dns.All(dns => EgressLists.AllowsNameServer(list, dns)))
            yield return ("dns", "the list lacks that server");
    }
}
