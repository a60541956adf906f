using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>The answers of the nodes to the question what they have at the paths of a stack.</summary>
/// <param name="ByNodeId">Lacks the nodes that have not answered.</param>
public sealed record NodeAnswers(IReadOnlyDictionary<string, ExaminePathsResponse> ByNodeId)
{
    private const int NamesMost = 3;

    public bool HasAnswered(Node node) => ByNodeId.ContainsKey(node.Id);

    public NodePath FindingOf(Node node, string path) =>
        ByNodeId.GetValueOrDefault(node.Id)?.Paths.GetValueOrDefault(path) ?? NodePath.PathAbsent;

    /// <summary>Returns whether a node has a volume of this name, or files at this path.</summary>
    public bool Has(Node node, string name) => FindingOf(node, name) != NodePath.PathAbsent
        || ByNodeId.GetValueOrDefault(node.Id)?.Surveys.ContainsKey(name) == true;

    public bool HasEmptyVolume(Node node, string name) =>
        ByNodeId.GetValueOrDefault(node.Id)?.Surveys.GetValueOrDefault(name)?.IsEmpty == true;

    /// <summary>Returns whether all nodes lack a path, and no service has written there.</summary>
    public bool IsNowhere(ClusterState state, string path) => !state.Nodes.IsEmpty
        && state.Nodes.Values.All(node => HasAnswered(node) && FindingOf(node, path) == NodePath.PathAbsent)
        && !state.Volumes.Keys.Any(name => DataPaths.IsPath(name) && DataPaths.Overlap(name, path));

    /// <summary>Returns null if the node has not answered for this path.</summary>
    public PathFacts? FactsOf(Node node, string path) =>
        ByNodeId.GetValueOrDefault(node.Id)?.Facts.GetValueOrDefault(path);

    /// <summary>Returns whether a node needs an edit within one source of a directory, even if the offer has the files
    /// of the present version. It may lack a chosen owner or mode, or keep a file that this checkout has deleted.
    /// </summary>
    public bool NeedsNewVersion(string path, string source) => ByNodeId.Values
        .Select(answer => answer.Facts.GetValueOrDefault(path)?.Directory).OfType<DirectoryFacts>()
        .SelectMany(facts => facts.LacksAccess.Concat(facts.RemovedKept))
        .Any(name => DataPaths.IsWithin($"{path}/{name}", source));

    internal static string Names(IEnumerable<string> hostnames)
    {
        var names = hostnames.Order(StringComparer.Ordinal).ToList();
        return string.Join(", ", names.Take(NamesMost))
            + (names.Count > NamesMost ? $" and {names.Count - NamesMost} more nodes" : "");
    }

    internal static string Names(IEnumerable<Node> nodes) => Names(nodes.Select(node => node.Hostname));
}
