using System.Text.RegularExpressions;
using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Yaml;

namespace Orchestrator.Compose.Projects;

/// <summary>Removes the services of which no profile was requested. Services without profiles always stay.</summary>
internal static partial class Profiles
{
    private const string All = "*";

    /// <summary>The environment variable with the requested profiles, separated by commas.</summary>
    public const string Variable = "COMPOSE_PROFILES";

    /// <summary>
    /// Returns the document without the services whose profiles were not requested. Their names are added to <paramref
    /// name="inactive"/>.
    /// </summary>
    public static YamlMapping Apply(YamlMapping root, IReadOnlyCollection<string> asked, ICollection<string> inactive, Report report)
    {
        if (root.Entries.FirstOrDefault(e => e.Key == "services") is not { Key: not null, Value: YamlMapping services } section)
            return root;
        var active = services.Entries.Where(s => IsActive(s, asked, report) || JobsOfCopies(root).Contains(s.Key))
            .ToList();
        foreach (var service in services.Entries.Except(active))
            inactive.Add(service.Key);
        if (active.Count == 0 && inactive.Count > 0 && !report.HasErrors)
            report.Error(
                section.At, "services",
                "nothing would run, because all services belong to profiles, and none of these is active; activate one "
                + "with `--profile`: "
                + string.Join(", ", Names(root)));
        return inactive.Count == 0 ? root
            : new YamlMapping(root.At, [.. root.Entries.Select(e => e.Key == "services" ? e with { Value = new YamlMapping(services.At, active) } : e)]);
    }

    /// <summary>The profiles of all services in a document, or of those whose names count.</summary>
    public static IEnumerable<string> Names(YamlMapping root, Func<string, bool>? counts = null) =>
        from section in root.Entries
        where section.Key == "services"
        from service in (section.Value as YamlMapping)?.Entries ?? []
        where counts?.Invoke(service.Key) != false
        from key in (service.Value as YamlMapping)?.Entries ?? []
        where key.Key == "profiles"
        from item in (key.Value as YamlSequence)?.Items.OfType<YamlScalar>().Select(i => i.Value).Distinct() ?? []
        group service by item into named
        orderby named.Key
        select named.Key;

    // A profile keeps other tools from running these jobs. The cluster runs them only on copies of the data.
    private static IEnumerable<string?> JobsOfCopies(YamlMapping root) =>
        from section in root.Entries
        where section.Key == "x-orc-preview"
        from key in (section.Value as YamlMapping)?.Entries ?? []
        where key.Key is "clean" or "check"
        select (key.Value as YamlScalar)?.Value;

    private static bool IsActive(YamlEntry service, IReadOnlyCollection<string> asked, Report report)
    {
        var written = (service.Value as YamlMapping)?.Entries.FirstOrDefault(e => e.Key == "profiles") ?? default;
        if (written.Key is null || written.Value is YamlScalar { IsNull: true })
            return true;
        var names = Read(new Field($"services.{service.Key}.profiles", "profiles", written.At, written.Value, report)).ToList();
        return names.Count == 0 || asked.Contains(All) || names.Exists(asked.Contains);
    }

    private static IEnumerable<string> Read(Field profiles)
    {
        foreach (var item in profiles.Items("a list of names"))
        {
            var name = item.Written("a name") ?? "a";
            if (!Name().IsMatch(name))
                item.Expected("a name of letters, digits, _, . and -");
            yield return name;
        }
    }

    [GeneratedRegex(@"^[a-zA-Z0-9][a-zA-Z0-9_.-]*\z", RegexOptions.CultureInvariant)]
    private static partial Regex Name();
}
