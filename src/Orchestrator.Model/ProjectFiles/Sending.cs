using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.ProjectFiles;

/// <summary>Decides whether the nodes get the files that a client offers for a path.</summary>
/// <param name="state">The state before the apply.</param>
/// <param name="stack">The name of the stack.</param>
/// <param name="offer">The path on the client.</param>
/// <param name="version">The version of the client's files; null if it sends none.</param>
/// <param name="nodes">The findings of the nodes that have answered, by their hostnames.</param>
public sealed class Sending(
    ClusterState state, string stack, OfferedPath offer, string? version, IReadOnlyDictionary<string, NodePath> nodes)
{
    private const int NamesMost = 3;

    private readonly List<MountSpec> _mounts = [.. SentMounts.Current(state, stack)];

    private SentFiles? Current => _mounts.Find(mount => mount.Files?.Path == offer.Path)?.Files;

    private SentFiles? Seed => Current is { Delivery: Delivery.WritableDirectory } seed ? seed : null;

    private SentFiles? Offered =>
        version is null ? null : new() { Path = offer.Path, Delivery = offer.Delivery, Version = version };

    private bool IsFilled => nodes.Values.Contains(NodePath.PathDelivered)
        || state.Volumes.GetValueOrDefault(offer.Path)?.Copies.Any(copy => copy.Filled) == true;

    // The client cannot know that a writable path which it lacks was a file.
    private bool IsFilledOnce => offer.Delivery == Delivery.WritableDirectory
        && (version is not null || Current?.Delivery != Delivery.WritableFile);

    private bool IsOnSomeNode => nodes.Values.Contains(NodePath.PathOwn);

    private bool IsOnAllNodes => nodes.Count > 0 && nodes.Values.All(path => path == NodePath.PathOwn);

    public SendingDecision Decide() => IsOnAllNodes && Current is null ? With(null)
        : IsFilledOnce ? DecideFilling() : DecideVersion();

    private SendingDecision DecideVersion()
    {
        if (Offered is { } offered)
            return With(offered);
        if (offer.Problem.Length > 0)
            return Current is null && IsOnSomeNode ? With(null, NotSent) : Refused(NotSent);
        return Current is not null ? Refused($"{offer.Path} is no longer on this machine; put it back")
            : IsOnSomeNode ? With(null) : With(null, $"{offer.Path} is neither on this machine nor on a node");
    }

    // A service that has its data keeps its spec, because a new one would restart it for nothing.
    private SendingDecision DecideFilling()
    {
        if (IsFilled && (Seed is not null || _mounts.Exists(mount => DataPaths.Of(mount) == offer.Path)))
            return With(Seed, version is null || version == Seed?.Version || IsOnSomeNode ? null : NotOverwritten);
        if (offer.Problem.Length > 0)
            return IsFilled || IsOnSomeNode ? With(Seed, NotSent) : Refused(NotSent);
        return With(Offered ?? Seed, version is null ? null : IsFilled && !IsOnSomeNode ? NotOverwritten : Filling);
    }

    private string NotSent => $"{offer.Path} cannot be sent to the nodes: {offer.Problem}; to use the nodes' own path, "
        + "add `x-orc-send: false`";

    private string Filling => $"services write to {offer.Path}, so a node gets these files once; later changes on this "
        + "machine arrive only through a mount with :ro";

    private string NotOverwritten => $"{offer.Path} already has data on the cluster, which the files of this machine "
        + "do not overwrite; use a mount with :ro, or `orc cp`";

    private SendingDecision Refused(string error) => new(null, [], $"{offer.Place}: {error}");

    private SendingDecision With(SentFiles? files, string? warning = null)
    {
        string?[] warnings =
        [
            Describe(NodePath.PathOwn, names => $"uses the path {offer.Path} that exists on {names}; the files of "
                + "this machine are not copied there"),
            Describe(NodePath.PathRewritten, names => $"{offer.Path} was changed on {names}, and is not overwritten; "
                + $"to replace it, delete it there and run `orc volume rm --force {offer.Path}`"),
            warning,
        ];
        return new(files, [.. warnings.OfType<string>().Select(text => $"{offer.Place}: {text}")]);
    }

    private string? Describe(NodePath finding, Func<string, string> sentence)
    {
        var names = nodes.Where(n => n.Value == finding).Select(n => n.Key).Order(StringComparer.Ordinal).ToList();
        return names.Count == 0 ? null : sentence(string.Join(", ", names.Take(NamesMost))
            + (names.Count > NamesMost ? $" and {names.Count - NamesMost} more nodes" : ""));
    }
}
