using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Projects;

/// <summary>Treats the entries of <c>jobs</c> as services with triggers, so that they are merged, extended and
/// included in the same way.</summary>
internal static class JobSection
{
    public const string Triggers = "triggers";

    private const string Jobs = "jobs", Services = "services";

    public static YamlMapping JoinServices(YamlMapping root, Report report)
    {
        if (Find(root, Jobs) is not { Value: YamlMapping jobs } section)
            return root;
        var own = Find(root, Services);
        if (own is { Value: not YamlMapping and var wrong } && !IsNull(wrong))
            return root;
        var services = (own?.Value as YamlMapping)?.Entries ?? [];
        foreach (var twice in jobs.Entries.IntersectBy(services.Select(service => service.Key), job => job.Key))
            report.Error(twice.At, $"{Jobs}.{twice.Key}", "is also the name of a service; rename one of them");
        var all = new YamlMapping(jobs.At, [.. services.UnionBy(jobs.Entries.Select(WithTriggers), each => each.Key)]);
        return Replace(root, [new YamlEntry(Services, own?.At ?? section.At, all)]);
    }

    /// <summary>Gives the jobs their own section again.</summary>
    public static YamlMapping Split(YamlMapping root)
    {
        if (Find(root, Services) is not { Value: YamlMapping all } section || !all.Entries.Any(IsJob))
            return root;
        return Replace(root, all.Entries.GroupBy(IsJob).OrderBy(kind => kind.Key)
            .Select(kind => new YamlEntry(kind.Key ? Jobs : Services, section.At, new YamlMapping(all.At, [.. kind]))));
    }

    private static bool IsNull(YamlNode value) => value is YamlScalar { IsNull: true };

    private static bool IsJob(YamlEntry entry) =>
        entry.Value is YamlMapping keys && Find(keys, Triggers) is not null;

    private static YamlEntry WithTriggers(YamlEntry job)
    {
        if (job.Value is not YamlMapping keys || Find(keys, Triggers)?.Value is YamlMapping or YamlSequence)
            return job;
        var none = new YamlEntry(Triggers, job.At, new YamlMapping(keys.At, []));
        var others = keys.Entries.Where(key => key.Key != Triggers || !IsNull(key.Value));
        return job with { Value = new YamlMapping(keys.At, [.. others.UnionBy([none], key => key.Key)]) };
    }

    private static YamlMapping Replace(YamlMapping root, IEnumerable<YamlEntry> sections) =>
        new YamlMapping(root.At, [.. root.Entries.Where(entry => entry.Key is not (Jobs or Services)), .. sections]);

    private static YamlEntry? Find(YamlMapping mapping, string key) =>
        mapping.Entries.Where(entry => entry.Key == key).Cast<YamlEntry?>().FirstOrDefault();
}
