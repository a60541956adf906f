using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>Decides whether a writable directory that nodes have already gets the files of a client.</summary>
/// <param name="state">The state before the apply.</param>
/// <param name="offer">The directory on the client.</param>
/// <param name="offered">The client's files; null if it sends none.</param>
/// <param name="current">The files that the services have now; null if they are new.</param>
/// <param name="answers">The answers of the nodes.</param>
public sealed class Following(
    ClusterState state, OfferedPath offer, SentFiles? offered, SentFiles? current, NodeAnswers answers)
{
    private readonly List<Node> _holders = [.. Holders(state, offer)];

    private List<Node> Answering => _holders.FindAll(answers.HasAnswered);

    private List<Node> Followers => Answering.FindAll(node => !IsData(node));

    // A node that is down does not count against those that answer, because it may only have files of an old slot.
    private bool IsDataEverywhere => Answering.Count > 0 && Followers.Count == 0 && !_holders.Exists(IsSilent);

    /// <summary>Returns the nodes on which replicas have had the directory or a part of it.</summary>
    public static IEnumerable<Node> Holders(ClusterState state, OfferedPath offer) => offer.Sources.Append(offer.Path)
        .SelectMany(path => state.Volumes.GetValueOrDefault(path)?.Copies ?? [])
        .Where(copy => !copy.LeftBehind && (copy.Filled || copy.Doubtful)).Select(copy => copy.NodeId)
        .Distinct(StringComparer.Ordinal).Select(id => state.Nodes.GetValueOrDefault(id)).OfType<Node>();

    /// <summary>Returns the outcome. Its sentences do not name the place in the compose file yet.</summary>
    internal SendingDecision Decide(string notSent)
    {
        if (offer.Problem.Length > 0)
            return IsDataEverywhere ? new SendingDecision(current, [notSent]) : new SendingDecision(null, [], notSent);
        if (offered is null)
            return new SendingDecision(current, current is null ? []
                : [$"{offer.Path} is no longer on this machine, so the nodes keep their files"]);
        var isNew = !offered.Equals(current);
        if (isNew && _holders.Select(FindObstacle).FirstOrDefault(reason => reason is not null) is { } obstacle)
            return new SendingDecision(null, [], $"the edits in {offer.Path} cannot be sent: {obstacle}");
        // A service that gets no files keeps its spec, because a new one would restart it for nothing.
        var files = current is not null && (IsDataEverywhere || HasNoEdits()) ? current : offered;
        var behind = Followers.FindAll(Lacks);
        return new SendingDecision(files, [.. Warnings(isNew).Distinct(StringComparer.Ordinal)])
        {
            Stuck = [.. Stuck(isNew).Distinct(StringComparer.Ordinal)],
            Edits = isNew ? EditsOf(behind) : [],
            Awaited = [.. behind.Select(KeyOf)],
            Missed = _holders.Where(node => (Lacks(node) || IsSilent(node)) && RunsOffered(node)).DistinctBy(KeyOf)
                .ToDictionary(KeyOf, WhyMissed, StringComparer.Ordinal),
            Skipped = [.. Followers.SelectMany(Skipped)],
        };
    }

    /// <summary>Returns the lines of a plan, of which there are only so many.</summary>
    internal static List<string> Shortened(IEnumerable<string> lines, int count) =>
    [
        .. lines.Take(FileLimits.EditsShown),
        .. count > FileLimits.EditsShown ? [$"and {count - FileLimits.EditsShown} more"] : Array.Empty<string>(),
    ];

    private DirectoryFacts? FactsOf(Node node) => answers.FactsOf(node, offer.Path)?.Directory;

    private bool IsSilent(Node node) => node.Status != NodeStatus.NodeDown && !answers.HasAnswered(node);

    private bool IsData(Node node) => answers.FactsOf(node, offer.Path) is { } facts
        ? facts.Directory is not { Changed: "" } : answers.FindingOf(node, offer.Path) == NodePath.PathOwn;

    private bool IsEqual(Node node) =>
        offer.Listing is not null && FactsOf(node) is { Changed: "", Obstacle: "", EditCount: 0 };

    private bool HasNoEdits() =>
        _holders.TrueForAll(node => IsEqual(node) && FactsOf(node)!.Version == current!.Version);

    private bool Lacks(Node node) =>
        FactsOf(node) is { HasEdits: false } facts && facts.Version != offered!.Version && !IsEqual(node);

    // A restore may have brought older files, or ended the node's record of those that were sent.
    private bool HasOtherFiles(Node node) => current is not null && IsData(node)
        && state.Volumes.GetValueOrDefault(offer.Path)?.Copies
            .Any(copy => copy.NodeId == node.Id
                && (copy.RestoredRevision > 0 || (copy.Arrival.Length > 0 && FactsOf(node) is null))) == true;

    private bool RunsOffered(Node node) => state.ReplicasOn(node.Id).All.Values
        .Where(replica => replica.State() == ReplicaState.Running).SelectMany(replica => replica.Spec.Container.Mounts)
        .Any(mount => offered!.Equals(mount.Files) && DataPaths.Of(mount) == offer.Path);

    private string KeyOf(Node node) => $"{offer.Path} on {node.Hostname}";

    private IEnumerable<string> Skipped(Node node) =>
        FactsOf(node)?.Skipped.Select(name => $"{offer.Path}/{name}") ?? [];

    private List<string> EditsOf(List<Node> nodes) =>
        nodes.Select(FactsOf).MaxBy(facts => facts!.EditCount) is { } most ? Shortened(most.Edits, most.EditCount) : [];

    private string? FindObstacle(Node node)
    {
        if (IsSilent(node))
            return $"node {node.Hostname} has this directory and does not answer; apply again when `orc doctor` finds "
                + "no problem with it";
        if (!answers.HasAnswered(node) || IsData(node))
            return null;
        if (FactsOf(node) is not { } facts)
            return $"node {node.Hostname} has not described this directory; apply again";
        return facts.Obstacle.Length == 0 ? null : InTheWay(node, facts);
    }

    private static string InTheWay(Node node, DirectoryFacts facts) => $"on {node.Hostname}, {facts.Obstacle}; remove "
        + "your file from the project, or add `x-orc-send: false` to send nothing";

    private IEnumerable<string> Stuck(bool isNew) => Answering
        .Where(node => answers.FindingOf(node, offer.Path) != NodePath.PathOwn && IsData(node))
        .Where(node => Lacks(node) || (isNew && current is not null && FactsOf(node) is null)).Select(WhyMissed)
        .Concat(Followers.SelectMany(Skipped).Select(Sending.BeganEmpty));

    private IEnumerable<string> Warnings(bool isNew)
    {
        bool IsBehind(Node node) => !IsData(node) ? Lacks(node) && RunsOffered(node)
            : Lacks(node) || HasOtherFiles(node) || (isNew && FactsOf(node) is null);
        foreach (var node in Answering.Where(node => answers.FindingOf(node, offer.Path) != NodePath.PathOwn))
            if (IsBehind(node))
                yield return WhyMissed(node);
        foreach (var node in Followers.Where(node => FactsOf(node)?.Foreign.Length > 0))
            yield return $"{offer.Path} was moved or restored, and {FactsOf(node)!.Foreign} on {node.Hostname} is not "
                + "as it was sent; if yours is the right one, copy it with `orc cp`";
        foreach (var path in Followers.SelectMany(Skipped))
            yield return Sending.BeganEmpty(path);
        if (isNew && !IsDataEverywhere && _holders.FindAll(node => !answers.HasAnswered(node)) is [_, ..] down)
            yield return $"{offer.Path} is on {NodeAnswers.Names(down)}, which is down; the edits arrive when it "
                + "returns, unless a container has changed the files there";
    }

    private string OtherCause(Node node, string changed) => OverlappingMounts.On(state, offer, node)
        .FirstOrDefault(path => DataPaths.IsWithin($"{offer.Path}/{changed}", path)) is { } other
        ? $", by a container or by an apply that mounted {other}" : "";

    private string WhyMissed(Node node) => FactsOf(node) switch
    {
        null when IsSilent(node) => $"node {node.Hostname} does not answer, so the edits in {offer.Path} may not have "
            + "arrived; `orc plan` shows it when the node is back",
        null => OverlappingMounts.Explain(state, offer, node)
            ?? $"{offer.Path} is data on {node.Hostname}, because its files are not those that were sent; "
            + Sending.Copy,
        { Changed.Length: > 0 } facts => $"{offer.Path} is data on {node.Hostname}, because {facts.Changed} was "
            + $"changed there{OtherCause(node, facts.Changed)}; {Sending.Copy}",
        { Obstacle.Length: > 0 } facts => $"the edits in {offer.Path} have not arrived: {InTheWay(node, facts)}",
        _ => $"the edits in {offer.Path} have not arrived on {node.Hostname}; run `orc rollout restart` for the "
            + "service, while no other replica has these files open for writing",
    };
}
