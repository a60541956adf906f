using Orchestrator.Compose.Fields;
using Orchestrator.Model;
using Orchestrator.Model.Egress;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;

namespace Orchestrator.Compose.Services;

/// <summary>Reads x-orc-isolation and x-orc-egress.</summary>
internal static class IsolationReader
{
    private const string ListAccepted = "a list of names, addresses and networks; [] allows none";

    public static void ReadLevel(Field field, ServiceDraft service) =>
        SetLevel(field, service, IsolationLevels.Parse(field.OneOf("none", "user", "sandbox")) ?? Isolation.None);

    public static void SetLevel(Field field, ServiceDraft service, Isolation level)
    {
        service.Container.Isolation = level;
        service.Afterwards(() => field.RefuseIf(
            service.Container.Isolation != level,
            "`runtime` and `x-orc-isolation` ask for different levels; keep one of them"));
    }

    public static void ReadEgress(Field field, ServiceDraft service)
    {
        var entries = field.Items(ListAccepted).Select(ReadEntry).OfType<string>().Distinct().ToList();
        field.RefuseIf(
            entries.Count > EgressLists.EntriesMost,
            $"has {entries.Count} entries; it may have {EgressLists.EntriesMost}");
        service.Spec.Egress = new EgressList { Allowed = { entries } };
    }

    /// <param name="field">The whole service.</param>
    public static void Check(Field field, ServiceDraft service)
    {
        // Other keys without a value count as absent. Here that would remove a limit silently.
        if (field.Find(IsolationLevels.Key) is { IsNull: true } level)
            level.Expected(IsolationLevels.Accepted);
        if (field.Find(IsolationLevels.EgressKey) is { IsNull: true } list)
            list.Expected(ListAccepted);
        Refuse(field, IsolationConflicts.Of(service.Spec));
        Refuse(field, IsolationConflicts.OfLinks(service.Spec, service.Stack.Spec.Services));
    }

    public static void Refuse(Field field, IEnumerable<(string Key, string Problem)> conflicts)
    {
        // Some settings have a second place in a file, such as GPUs under deploy.
        foreach (var (key, problem) in conflicts)
            field.Nearest(key).RefuseKey(field.Find(key.Split('/')[0]) is null ? $"{key} {problem}" : problem);
    }

    private static string? ReadEntry(Field item)
    {
        var text = item.Written("a name, an address or a network");
        if (text is not null && EgressEntry.Error(text) is { } error)
            item.Refuse($"got \"{ShortText.Of(text, 60)}\"; {error}");
        return text;
    }
}
