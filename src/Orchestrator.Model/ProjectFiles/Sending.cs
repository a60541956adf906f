using Orchestrator.Model.Specs;
using Orchestrator.Model.State;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>Decides whether the nodes get the files that a client offers for a path.</summary>
/// <param name="state">The state before the apply.</param>
/// <param name="stack">The name of the stack.</param>
/// <param name="offer">The path on the client.</param>
/// <param name="version">The version of the client's files; null if it sends none.</param>
/// <param name="answers">The answers of the nodes.</param>
/// <param name="isSameFile">True if a single file has at most a new owner or mode, which a modified file gets, too.
/// </param>
public sealed class Sending(
    ClusterState state, string stack, OfferedPath offer, string? version, NodeAnswers answers, bool isSameFile = false)
{
    internal const string Copy = "the files of this machine are not sent there, but `orc cp` copies them";

    private readonly List<NodePath> _findings =
        [.. answers.ByNodeId.Values.Select(answer => answer.Paths.GetValueOrDefault(offer.Path))];

    private readonly List<MountSpec> _mounts = [.. SentMounts.Current(state, stack)];

    private SentFiles? Current => SentMounts.FilesOf(_mounts, offer.Path);

    private bool WasSent => (Current ?? SentMounts.FilesOf(_mounts, PrivatePaths.Of(stack, offer.Path))) is not null;

    private SentFiles? Seed => Current is { Delivery: Delivery.WritableDirectory } seed ? seed : null;

    private SentFiles? Offered =>
        version is null ? null : new() { Path = offer.Path, Delivery = offer.Delivery, Version = version };

    private bool IsFilled => _findings.Contains(NodePath.PathDelivered)
        || state.Volumes.GetValueOrDefault(offer.Path)?.Copies.Any(copy => copy.Filled) == true;

    // The client cannot know that a writable path which it lacks was a file.
    private bool IsDirectory => offer.Delivery == Delivery.WritableDirectory
        && (version is not null || Current?.Delivery != Delivery.WritableFile);

    // A read-only copy says nothing about the way in which the directory on the disk began.
    private bool IsMountedOnDisk => _mounts.Exists(mount =>
        DataPaths.Of(mount) == offer.Path && mount.Files?.Delivery != Delivery.ReadOnlyDirectory);

    private bool IsOnSomeNode => _findings.Contains(NodePath.PathOwn);

    private bool IsOnAllNodes => _findings.Count > 0 && _findings.TrueForAll(path => path == NodePath.PathOwn);

    // No machine has files of its own at a path that the cluster has chosen, so containers have written them.
    private bool IsChosen => DataPaths.IsChosenByCluster(offer.Path);

    private bool HasArrived => state.Volumes.GetValueOrDefault(offer.Path)?.Copies
        .Any(copy => copy.Arrival.Length > 0) == true;

    private bool IsLeftToNodes => IsOnAllNodes && Current is null && !(IsChosen && IsMountedOnDisk);

    public SendingDecision Decide() => IsLeftToNodes ? With(null)
        : FindWriter() is { } writer ? With(null, $"{offer.Path} shows what stack {writer.Stack} writes there; {Copy}")
        : IsDirectory ? DecideDirectory() : DecideVersion();

    // A copy would hide these writes. The nodes are not asked about a path that the caller may not read there.
    private Service? FindWriter() =>
        offer.Delivery == Delivery.ReadOnlyDirectory && _findings.Exists(finding => finding != NodePath.PathAbsent)
            ? state.Services.Values.FirstOrDefault(other => other.Stack != stack
                && other is { Removing: false, Run: null, Spec.Mode: not ServiceMode.Global }
                && DataPaths.Written(other.Stack, other.Spec, 1).Contains(offer.Path))
            : null;

    private SendingDecision DecideVersion()
    {
        if (Offered is { } offered)
            return Current is null || Current.Equals(offered) || isSameFile ? With(offered) : WithEdit(offered);
        if (offer.Problem.Length > 0)
            return Current is null && IsOnSomeNode ? With(null, NotSent) : Refused(NotSent);
        return Current is not null || (WasSent && !IsOnSomeNode)
            ? Refused($"{offer.Path} is no longer on this machine; put it back")
            : IsOnSomeNode ? With(null) : With(null, $"{offer.Path} is neither on this machine nor on a node");
    }

    // A service that has its data keeps its spec, because a new one would restart it for nothing.
    private SendingDecision DecideDirectory()
    {
        if (IsFilled && Seed is null && IsMountedOnDisk)
            return version is null || (IsOnSomeNode && !IsChosen) ? With(null) : WithoutArrival();
        if (Following.Holders(state, offer).Any())
            return Placed(new Following(state, offer, Offered, Seed, answers).Decide(NotSent));
        if (offer.Problem.Length > 0)
            return IsFilled || IsOnSomeNode ? With(Seed, NotSent) : Refused(NotSent);
        if (version is null || IsOnSomeNode)
            return With(Offered ?? Seed);
        if (IsFilled)
            return With(Offered, FindOverlap() ?? $"{offer.Path} has files on the cluster; edits and new files arrive "
                + "only if these were sent for this path, and no container has changed one");
        return With(Offered) with { Edits = Seed is null ? FirstFiles() : [] };
    }

    private SendingDecision WithEdit(SentFiles offered) =>
        With(offered) with { Stuck = Rewritten is { } rewritten ? [$"{offer.Place}: {rewritten}"] : [] };

    // Git keeps an empty directory only with a placeholder, which nobody needs on the node.
    private SendingDecision WithoutArrival()
    {
        var decision = With(null, BeganEmpty(offer.Path));
        var hasFiles = offer.Listing?.Files.Any(entry => entry.Value.Content != DirectoryPlan.Directory
            && entry.Key.Split('/')[^1] is not (".gitkeep" or ".gitignore" or ".keep")) != false;
        // A move or a restore may have brought the very files that this machine has.
        return decision with { Stuck = hasFiles && (IsChosen || !HasArrived) ? [decision.Warnings[^1]] : [] };
    }

    private string? FindOverlap() => state.Nodes.Values
        .Where(node => answers.FindingOf(node, offer.Path) == NodePath.PathDelivered)
        .Select(node => OverlappingMounts.Explain(state, offer, node)).FirstOrDefault(reason => reason is not null);

    private List<string> FirstFiles()
    {
        var plan = new DirectoryPlan(new Dictionary<string, ListedFile>(), _ => "", _ => [], []);
        var edits = plan.Edits((offer.Listing ?? new FileListing()).Files, [""]);
        return Following.Shortened(plan.Describe(edits), edits.Count);
    }

    private SendingDecision Placed(SendingDecision decision) => decision.Error is { } error ? Refused(error)
        : decision with
        {
            Warnings = [.. With(null).Warnings, .. decision.Warnings.Select(text => $"{offer.Place}: {text}")],
            Stuck = [.. decision.Stuck.Select(text => $"{offer.Place}: {text}")],
        };

    private string? OwnPath => Describe(NodePath.PathOwn, names =>
        $"uses the path {offer.Path} that exists on {names}; the files of this machine are not copied there");

    private string? Rewritten => Describe(NodePath.PathRewritten, names => $"{offer.Path} was changed on {names}, and "
        + $"is not overwritten; to replace it, delete it there and run `orc volume rm --force {offer.Path}`");

    private string NotSent => $"{offer.Path} cannot be sent to the nodes: {offer.Problem}; to use the nodes' own path, "
        + "add `x-orc-send: false`";

    internal static string BeganEmpty(string path) => $"{path} is data on the cluster, because it began empty; {Copy}";

    private SendingDecision Refused(string error) => new(null, [], $"{offer.Place}: {error}");

    private SendingDecision With(SentFiles? files, string? warning = null)
    {
        string?[] warnings =
        [
            IsFilled && (IsChosen || (version is null && IsMountedOnDisk)) ? null : OwnPath,
            Rewritten,
            warning,
        ];
        return new(files, [.. warnings.OfType<string>().Select(text => $"{offer.Place}: {text}")]);
    }

    private string? Describe(NodePath finding, Func<string, string> sentence)
    {
        var found = state.Nodes.Values.Where(node => answers.FindingOf(node, offer.Path) == finding).ToList();
        return found.Count == 0 ? null : sentence(NodeAnswers.Names(found));
    }
}
