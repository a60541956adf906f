using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>Decides with which files a service begins if nodes have some at a writable path that the cluster has no
/// record of. The record that follows from it keeps the service on that node.</summary>
public sealed class ExistingData
{
    private const int SlotsMost = 100;

    private readonly ClusterState _state;
    private readonly NodeAnswers _answers;

    private ExistingData(ClusterState state, NodeAnswers answers) => (_state, _answers) = (state, answers);

    public List<FoundPath> Found { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <summary>The reasons why the stack cannot be applied before the user has chosen.</summary>
    public List<string> Errors { get; } = [];

    /// <summary>Returns the paths about which the nodes must be asked.</summary>
    public static IEnumerable<string> PathsOf(StackSpec stack) =>
        stack.Services.SelectMany(spec => PathsOf(stack.Name, spec)).Distinct(StringComparer.Ordinal);

    /// <param name="isAsked">Returns whether the nodes were asked about a path.</param>
    public static ExistingData Of(ClusterState state, StackSpec stack, NodeAnswers answers, Func<string, bool> isAsked)
    {
        var data = new ExistingData(state, answers);
        // The service with the fewest nodes chooses first, because the others can join it.
        var writers = stack.Services.Where(spec => spec.Mode != ServiceMode.Global)
            .Select(spec => (Spec: spec, Paths: PathsOf(stack.Name, spec).Where(isAsked).ToList()))
            .Where(service => service.Paths.Count > 0)
            .Select(service => new Writer(stack.Name, service.Spec, service.Paths, data.NodesFor(service.Spec)));
        foreach (var writer in writers.OrderBy(writer => writer.Nodes.Count))
            foreach (var path in writer.Paths)
                data.Decide(writer, path);
        return data;
    }

    // A bound volume is left out, because the same files on several nodes must not refuse its apply.
    private static IEnumerable<string> PathsOf(string stack, ServiceSpec spec) =>
        Enumerable.Range(1, Math.Clamp(spec.Replicas, 1, SlotsMost))
            .SelectMany(slot => DataPaths.WrittenBinds(stack, spec, slot))
            .Distinct(StringComparer.Ordinal);

    private List<Node> NodesFor(ServiceSpec spec)
    {
        var service = new Service { Spec = spec };
        return [.. _state.Nodes.Values.Where(node => NodeRules.Allows(service, node, _state.Cluster))];
    }

    private void Decide(Writer writer, string path)
    {
        if (CopiesOf(path).Any(copy => copy.IsOf(writer.Id) && !copy.LeftBehind))
            return;
        var having = _state.Nodes.Values.Where(node => HasFiles(node, path)).ToList();
        if (!IsRecorded(writer, path))
            Choose(writer, path, Narrow(writer, having.FindAll(writer.Nodes.Contains)));
        var unused = having.FindAll(node => !IsRecordedOn(node, path));
        if (unused.Count > 0 && Errors.Count == 0 && !AreEqual(having, path))
            Warnings.Add($"service {writer.Spec.Name} does not use the files that {NodeAnswers.Names(unused)} has at "
                + $"{path}, because its constraints or its other data keep it on another node");
    }

    private void Choose(Writer writer, string path, List<Node> nodes)
    {
        if (nodes.Count > 1 && AreEqual(nodes, path))
            Add(path, nodes[0], _answers.FactsOf(nodes[0], path)!.Kind);
        else if (nodes.Count > Math.Max(1, writer.SlotsWith(path)))
            Errors.Add($"service {writer.Spec.Name}: {NodeAnswers.Names(nodes)} each have files at {path}; choose one "
                + $"with `deploy: {{placement: {{constraints: [node.hostname == {nodes[0].Hostname}]}}}}`"
                + (DatabasePaths.AreWrittenBy(writer.Spec) ? ""
                    : ", or add `x-orc-shared: true` to the mount if any of them will do"));
        else
            nodes.ForEach(node => Add(path, node, KindOfOnlyCopy(node, path)));
        CheckSilent(writer, path, isFound: nodes.Count > 0);
    }

    private void CheckSilent(Writer writer, string path, bool isFound)
    {
        var silent = writer.Nodes.FindAll(node => !_answers.HasAnswered(node));
        if (silent.Count == 0 || IsMountedAlready(writer, path))
            return;
        var problem = $"service {writer.Spec.Name}: {NodeAnswers.Names(silent)} does not answer, and may have files at "
            + path;
        var first = silent[0];
        if (isFound)
            Warnings.Add($"{problem}, which the service does not get");
        else
            Errors.Add($"{problem}; apply again when it is back, or begin without it: add `deploy: {{placement: "
                + $"{{constraints: [node.hostname != {first.Hostname}]}}}}`, or run `orc node rm {first.Hostname}`");
    }

    private bool IsMountedAlready(Writer writer, string path) =>
        _state.Services.GetValueOrDefault(writer.Id) is { Removing: false } known
        && PathsOf(writer.Stack, known.Spec).Contains(path, StringComparer.Ordinal);

    // A replica needs all its paths on one node, so one path may settle the choice for another.
    private List<Node> Narrow(Writer writer, List<Node> nodes)
    {
        var needed = writer.Paths.Where(path => writer.Nodes.Exists(node => HasData(node, path))).ToList();
        var complete = nodes.FindAll(node => needed.TrueForAll(path => HasData(node, path)));
        return complete.Count > 0 ? complete : nodes;
    }

    private bool HasData(Node node, string path) => HasFiles(node, path) || IsRecordedOn(node, path);

    private bool HasFiles(Node node, string path) =>
        !CopiesOf(path).Any(copy => copy.NodeId == node.Id && copy.LeftBehind)
        && (_answers.FactsOf(node, path)?.HasFiles
            ?? _answers.FindingOf(node, path) is NodePath.PathOwn or NodePath.PathRewritten);

    private bool AreEqual(List<Node> nodes, string path) => nodes.Count > 1
        && nodes.Select(node => _answers.FactsOf(node, path)?.Identity).Distinct().ToList() is [{ Length: > 0 }];

    // A single file ties its replica only as a changed one.
    private PathKind KindOfOnlyCopy(Node node, string path) =>
        _answers.FactsOf(node, path)?.Kind == PathKind.PathUnchangedFile
            ? PathKind.PathChangedFile : PathKind.PathLocal;

    private void Add(string path, Node node, PathKind kind) =>
        Found.Add(new FoundPath { Path = path, NodeId = node.Id, Kind = kind });

    private List<VolumeCopy> CopiesOf(string path) => [.. _state.Volumes.GetValueOrDefault(path)?.Copies ?? []];

    private bool IsRecorded(Writer writer, string path) => writer.Nodes.Exists(node => IsRecordedOn(node, path))
        || CopiesOf(path).Any(copy => !copy.LeftBehind && !_state.Nodes.ContainsKey(copy.NodeId));

    private bool IsRecordedOn(Node node, string path) =>
        CopiesOf(path).Any(copy => copy.NodeId == node.Id && !copy.LeftBehind)
        || Found.Exists(found => found.Path == path && found.NodeId == node.Id);

    /// <param name="Nodes">The nodes that the service's constraints allow.</param>
    private sealed record Writer(string Stack, ServiceSpec Spec, List<string> Paths, List<Node> Nodes)
    {
        public string Id => ServiceIds.Of(Stack, Spec.Name);

        public int SlotsWith(string path) => Enumerable.Range(1, Math.Clamp(Spec.Replicas, 1, SlotsMost))
            .Count(slot => DataPaths.Written(Stack, Spec, slot).Contains(path, StringComparer.Ordinal));
    }
}
