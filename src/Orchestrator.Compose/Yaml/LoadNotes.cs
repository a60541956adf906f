using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Units;

namespace Orchestrator.Compose.Yaml;

/// <summary>Collects the facts about a project that its spec no longer shows.</summary>
internal sealed class LoadNotes
{
    private const int UnsetMost = 500, TextLengthMost = 1000;

    public List<UnsetVariable> Unset { get; } = [];

    /// <summary>The places of the variables that are set, but empty.</summary>
    public List<UnsetVariable> Empty { get; } = [];

    public List<MissingInput> Missing { get; } = [];

    /// <summary>The absolute forms of the paths that depend on the place of the project.</summary>
    public HashSet<string> RelativePaths { get; } = new HashSet<string>(StringComparer.Ordinal);

    public HashSet<string> UsedVariables { get; } = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>The name of the file that has set each used variable. It is empty for the environment.</summary>
    public Dictionary<string, string> Origins { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    public List<string> VariableFiles { get; } = [];

    /// <summary>The contents of all secrets, also of those that only builds use.</summary>
    public HashSet<string> SecretContents { get; } = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>The values in which the variable PWD was expanded.</summary>
    public List<string> TextsWithDirectory { get; } = [];

    /// <param name="written">The path in the compose file.</param>
    /// <param name="path">Its form on the nodes.</param>
    public void NotePath(string written, string path, PathRules paths)
    {
        var isRelative = written is not ['/' or '~', ..] && !paths.IsAbsolute(written);
        if (isRelative || TextsWithDirectory.Exists(text => text.StartsWith(written, StringComparison.Ordinal)))
            RelativePaths.Add(DataPaths.Normalize(path));
    }

    public void NoteMissing(MissingInput input)
    {
        if (Missing.Count < UnsetMost && !Missing.Exists(known => known.Name == input.Name))
            Missing.Add(input);
    }

    public void NoteUnset(string name, string place, string field, string text, bool isOnlyName) =>
        Add(Unset, name, place, field, text, isOnlyName);

    public void NoteEmpty(string name, string place, string field, string text) =>
        Add(Empty, name, place, field, text, isOnlyName: false);

    private static void Add(
        List<UnsetVariable> places, string name, string place, string field, string text, bool isOnlyName)
    {
        if (places.Count < UnsetMost)
            places.Add(new UnsetVariable
            {
                Name = name, Place = place, Field = field, Text = text[..Math.Min(text.Length, TextLengthMost)],
                IsOnlyName = isOnlyName,
            });
    }
}
