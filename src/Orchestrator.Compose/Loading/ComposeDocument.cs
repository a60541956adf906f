using Orchestrator.Compose.Fields;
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

    internal ComposeDocument(StackSpec spec, YamlMapping root, IReadOnlyList<string> profiles)
    {
        _spec = spec;
        _root = root;
        Profiles = profiles;
    }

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
    public string ToYaml()
    {
        var whole = InlinedFiles.Apply((YamlMapping)SelfContained.Rewrite(_root), _spec);
        var name = new YamlEntry("name", whole.At, new YamlScalar(whole.At, _spec.Name, plain: false));
        return YamlWriter.Write(new YamlMapping(whole.At, [name, .. whole.Entries.Where(e => e.Key is not ("name" or "version"))]));
    }
}
