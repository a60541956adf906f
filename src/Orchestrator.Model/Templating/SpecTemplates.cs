using Google.Protobuf.Collections;

namespace Orchestrator.Model.Templating;

/// <summary>Templates in the same fields of a spec as in Docker Swarm: environment, mounts and host name.</summary>
public static class SpecTemplates
{
    // The names of the replica and of its node are not known yet. A host name is the longest of them.
    private const int LongestName = 253;

    /// <summary>Returns the error in a text, or null if the text has no template or a valid one.</summary>
    public static string? ErrorOf(string text) =>
        !TextTemplate.IsTemplate(text) || TextTemplate.TryParse(text, inFile: false, out _, out var error) ? null
        : $"{error.Message}; accepted: {TextTemplate.Fields}, and {{{{`TEXT`}}}} for text that has braces itself";

    /// <summary>Returns the text with "a" in place of each placeholder, so that the rest can be checked. Returns null
    /// if the template has an error.</summary>
    public static string? Sample(string text) =>
        !TextTemplate.IsTemplate(text) ? text
        : TextTemplate.TryParse(text, inFile: false, out var template, out _) ? template.Sample("a") : null;

    /// <summary>Returns a copy of the spec with a value in place of each placeholder. A spec without placeholders is
    /// returned as it is.</summary>
    public static ServiceSpec Fill(ServiceSpec spec, TemplateValues values)
    {
        if (spec.Container is not { } container || !Texts(container).Any(TextTemplate.IsTemplate))
            return spec;
        var own = spec.Clone();
        own.Container.Hostname = Filled(own.Container.Hostname, values);
        Fill(own.Container.Environment, values);
        foreach (var mount in own.Container.Mounts)
        {
            (mount.Source, mount.Target, mount.VolumeId) = (Filled(mount.Source, values), Filled(mount.Target, values), Filled(mount.VolumeId, values));
            Fill(mount.DriverOptions, values);
        }
        return own;
    }

    /// <summary>Returns whether the placeholders of a spec fit into the budget of a replica.</summary>
    public static bool Fits(ServiceSpec spec)
    {
        var values = new TemplateValues("", spec.Name, spec, 1);
        var inserted = from text in Texts(spec.Container)
                       where TextTemplate.IsTemplate(text)
                       from placeholder in TextTemplate.TryParse(text, inFile: false, out var template, out _)
                           ? template.Placeholders : []
                       select (long)Math.Max(values.Of(placeholder)?.Length ?? 0, LongestName);
        return inserted.Sum() <= TemplateValues.MaxBytes;
    }

    private static IEnumerable<string> Texts(ContainerSpec container) =>
        [container.Hostname, .. container.Environment.Values, .. container.Mounts.SelectMany(m => m.DriverOptions.Values.Append(m.Source).Append(m.Target).Append(m.VolumeId))];

    private static void Fill(MapField<string, string> texts, TemplateValues values)
    {
        foreach (var (key, text) in texts.Where(t => TextTemplate.IsTemplate(t.Value)).ToList())
            texts[key] = Filled(text, values);
    }

    private static string Filled(string text, TemplateValues values) => values.Fill(text) ?? text;
}
