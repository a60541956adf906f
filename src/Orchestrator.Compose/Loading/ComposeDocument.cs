using System.Text.Json.Nodes;
using Orchestrator.Compose.Fields;
using Orchestrator.Compose.Interpolation;
using Orchestrator.Compose.Projects;
using Orchestrator.Compose.Yaml;
using Orchestrator.Model;

namespace Orchestrator.Compose.Loading;

/// <summary>
/// The compose files of a project as one document. The files of `include` and `extends` are merged into it, variables
/// are expanded, and services are removed if none of their profiles was requested.
/// </summary>
public sealed class ComposeDocument
{
    private readonly StackSpec _spec;
    private readonly YamlMapping _root;

    /// <param name="spec">It has no services if the values were not read.</param>
    internal ComposeDocument(StackSpec spec, YamlMapping root, IReadOnlyList<string> profiles)
    {
        _spec = spec;
        _root = root;
        Profiles = profiles;
    }

    /// <summary>The names of the services in the active profiles.</summary>
    public IEnumerable<string> Services => NamesIn("services");

    /// <summary>The services of the other profiles.</summary>
    public IReadOnlyList<string> Inactive { get; internal init; } = [];

    /// <summary>The variables that the files can use.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; internal set; } = new Dictionary<string, string>();

    /// <summary>The variables that a document names whose values were not expanded.</summary>
    public IEnumerable<VariableUse> Uses => TextsOf(_root).SelectMany(Template.ListUses);

    internal bool IsLiteral { get; init; }

    /// <summary>The names of all profiles in the files, including those that the user has not requested.</summary>
    public IReadOnlyList<string> Profiles { get; }

    /// <summary>Returns a message about a key, or about the nearest one above it that the files have.</summary>
    /// <param name="keys">Such as "services/web/volumes".</param>
    public Diagnostic Locate(string keys, string message)
    {
        var field = new Field("", "", new Position(0, 0, _root.At.Origin), _root, new Report("")).Nearest(keys);
        var at = field.KeyAt;
        return new Diagnostic(at.Origin?.File ?? "", at.Line, at.Column, field.Path, message);
    }

    /// <summary>
    /// Writes the document as one compose file that needs neither the other files nor the environment (<c>orc compose
    /// config</c>).
    /// </summary>
    public string ToYaml(PrintedForm? form = null) => YamlWriter.Write(Shape(form ?? new PrintedForm()), IsLiteral);

    /// <summary>Writes the same as <see cref="ToYaml"/>, but with the long forms that scripts expect.</summary>
    public JsonObject ToJson(PrintedForm form) =>
        new ComposeJson(_spec, form, IsLiteral).Write(Shape(form));

    /// <summary>Returns the keys of a section, such as "volumes".</summary>
    public IEnumerable<string> NamesIn(string section) =>
        (_root.Entries.FirstOrDefault(entry => entry.Key == section).Value as YamlMapping)?.Entries
            .Where(entry => entry.Value is YamlMapping or YamlScalar { IsNull: true }
                || !entry.Key.StartsWith("x-", StringComparison.Ordinal)).Select(entry => entry.Key) ?? [];

    private YamlMapping Shape(PrintedForm form)
    {
        var whole = form.KeepsPaths || IsLiteral ? _root : (YamlMapping)SelfContained.Rewrite(_root);
        whole = form.KeepsEnvFiles ? whole : InlinedFiles.Apply(whole, _spec);
        var name = new YamlEntry("name", whole.At, new YamlScalar(whole.At, _spec.Name, plain: false));
        var sections = whole.Entries.Where(entry => entry.Key is not ("name" or "version")).Prepend(name)
            .Where(entry => !form.HasOnlyImages || entry.Key == "services")
            .Select(entry => entry is { Key: "services", Value: YamlMapping all }
                ? entry with { Value = Choose(all, form) } : entry);
        return JobSection.Split(new YamlMapping(whole.At, [.. sections]));
    }

    private static YamlMapping Choose(YamlMapping services, PrintedForm form) => new YamlMapping(services.At,
    [
        .. from service in services.Entries
           where form.Services?.Contains(service.Key) != false
           where !form.HasOnlyImages || form.Digests.ContainsKey(service.Key)
           select form.Digests.TryGetValue(service.Key, out var digest) && service.Value is YamlMapping keys
               ? service with { Value = Pin(keys, digest, form.HasOnlyImages) } : service,
    ]);

    private static YamlMapping Pin(YamlMapping service, string digest, bool hasOnlyImage) => new YamlMapping(service.At,
    [
        .. from key in service.Entries
           where !hasOnlyImage || key.Key == "image"
           select key is { Key: "image", Value: YamlScalar image }
               ? key with { Value = new YamlScalar(image.At, $"{image.Value.Split('@')[0]}@{digest}", plain: false) }
               : key,
    ]);

    private static IEnumerable<string> TextsOf(YamlNode node) => node switch
    {
        YamlMapping mapping => mapping.Entries.SelectMany(entry => TextsOf(entry.Value)),
        YamlSequence list => list.Items.SelectMany(TextsOf),
        _ => [((YamlScalar)node).Value],
    };
}
