using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Units;

namespace Orchestrator.Compose.Yaml;

/// <summary>Collects the facts about a project that its spec no longer shows.</summary>
internal sealed class LoadNotes
{
    private const int MaxMissing = 500, MaxGaps = 2000, TextLengthMost = 1000;

    public GapNotes Gaps { get; } = new GapNotes();

    public List<UnsetVariable> Unset { get; } = [];

    /// <summary>The places of the variables that are set, but empty.</summary>
    public List<UnsetVariable> Empty { get; } = [];

    public List<MissingInput> Missing { get; } = [];

    /// <summary>The absolute forms of the paths that depend on the place of the project.</summary>
    public HashSet<string> RelativePaths { get; } = new HashSet<string>(StringComparer.Ordinal);

    public HashSet<string> UsedVariables { get; } = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>The name of the file that has set each used variable. It is empty for the environment.</summary>
    public Dictionary<string, string> Origins { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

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
        if (Missing.Count < MaxMissing && !Missing.Exists(known => known.Name == input.Name))
            Missing.Add(input);
    }

    /// <summary>Forgets the missing variables that no value of the finished stack uses.</summary>
    public void DropUnusedMissing() => Missing.RemoveAll(
        input => input.IsOfValue && !Unset.Exists(unset => unset.Name == input.Name));

    public void NoteGap(bool isSet, UnsetVariable gap)
    {
        gap.Text = gap.Text[..Math.Min(gap.Text.Length, TextLengthMost)];
        if ((isSet ? Empty : Unset) is { Count: < MaxGaps } places)
            places.Add(gap);
    }
}
