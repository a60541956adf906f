namespace Orchestrator.Model;

/// <summary>Renames the labels of a preview. Tools such as Traefik act on labels, and would take the preview for its
/// parent.</summary>
public static class PreviewLabels
{
    private const string Prefix = "orc.preview.label.";

    // The first are the cluster's own, and the others only describe an image.
    private static readonly string[] HarmlessPrefixes = ["orc.preview.", "org.opencontainers.image."];

    /// <summary>Returns the name that a label has in any stack. A renamed label keeps its name.</summary>
    public static string NameIn(string stack, string name) => !PreviewNames.IsPreview(stack)
        || HarmlessPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)) ? name : Prefix + name;

    /// <summary>Returns the labels as other programs may see them for any stack.</summary>
    public static Dictionary<string, string> Of(string stack, IEnumerable<KeyValuePair<string, string>> labels)
    {
        var shown = new Dictionary<string, string>();
        foreach (var (name, value) in labels)
            shown[NameIn(stack, name)] = value;
        return shown;
    }
}
