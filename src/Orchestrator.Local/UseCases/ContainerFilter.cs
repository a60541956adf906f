using System.Globalization;
using Orchestrator.Display;
using Orchestrator.DockerSpecs;
using Orchestrator.Model;
using Orchestrator.Oci;

namespace Orchestrator.Local.UseCases;

/// <summary>Chooses containers for a list, as `docker ps --filter` does.</summary>
internal sealed class ContainerFilter
{
    private static readonly string[] s_accepted =
    [
        "name", "id", "status", "label", "exited", "ancestor", "health", "volume", "network", "publish", "since",
        "before", "expose", "is-task",
    ];

    private readonly LocalFilters _filters;
    private readonly bool _all;
    private readonly Func<string, string?> _digestOf;
    private readonly Func<string, long> _createdMs;

    /// <param name="filters">Filters such as "name=web" or "status=exited".</param>
    /// <param name="all">If true, containers that do not run match, too. A filter for a state implies it.</param>
    /// <param name="digestOf">Returns the digest of the image with this name, or null.</param>
    /// <param name="createdMs">Returns the creation time of the container with this name.</param>
    /// <exception cref="LocalRefusal">A filter is unknown.</exception>
    public ContainerFilter(
        IEnumerable<string> filters, bool all, Func<string, string?> digestOf, Func<string, long> createdMs)
    {
        _filters = new LocalFilters(filters, s_accepted);
        _all = all || _filters.Has("status") || _filters.Has("exited");
        (_digestOf, _createdMs) = (digestOf, createdMs);
    }

    /// <summary>Finds an image by its name or digest, for the filters that depend on a container's image.</summary>
    public Func<string, ImageConfig?> FindImage { get; init; } = _ => null;

    public bool Matches(LocalContainer container) =>
        (_all || IsUp(container))
        && MatchesIdentity(container)
        && MatchesState(container)
        && MatchesNetwork(container)
        && _filters.Any("volume", v => container.Mounts.Any(m => m.Name == v || m.Target == v || m.Source == v))
        && _filters.Any("since", n => container.CreatedMs > _createdMs(n))
        && _filters.Any("before", n => container.CreatedMs < _createdMs(n))
        && _filters.Labels(container.Spec.Container.Labels);

    private static bool IsUp(LocalContainer container) =>
        container.State is LocalState.LocalRunning or LocalState.LocalPaused or LocalState.LocalRestarting;

    private bool MatchesIdentity(LocalContainer container) =>
        _filters.Name(container.Name)
        && _filters.Any("is-task", t =>
            t is "true" or "1" == container.Spec.Container.Labels.ContainsKey(SwarmNames.TaskLabel))
        && _filters.Any("id", id => container.Id.StartsWith(id, StringComparison.Ordinal))
        && _filters.Any("ancestor", image => container.Spec.Container.Image == image
            || _digestOf(image) == container.ImageDigest || IsBuiltOn(container, image));

    private bool IsBuiltOn(LocalContainer container, string image) =>
        FindImage(image) is { DiffIds.Count: > 0 } parent && FindImage(container.ImageDigest) is { } own
        && own.DiffIds.Take(parent.DiffIds.Count).SequenceEqual(parent.DiffIds)
        && (own.History?.Count ?? 0) > (parent.History?.Count ?? 0);

    private bool MatchesState(LocalContainer container) =>
        _filters.Any("status", s => IsSame(s, ContainerWords.State(container.State)))
        && _filters.Any("exited", c => container.State == LocalState.LocalExited && c == Number(container.ExitCode))
        && _filters.Any("health", h => IsSame(h, ContainerWords.Health(container.Health)));

    private bool MatchesNetwork(LocalContainer container) =>
        _filters.Any("network", n => container.Spec.MoreNetworks.Prepend(container.Spec.Network)
            .Any(key => BridgeNetworks.NameOf(key) == BridgeNetworks.NameOf(n)))
        && _filters.Any("expose", range => container.Spec.ExposedPorts
            .Concat(FindImage(container.ImageDigest)?.ExposedPorts ?? []).Any(port => IsInRange(port, range)))
        && _filters.Any("publish", range => container.Ports.Any(port =>
            IsInRange($"{port.Published}/{port.Protocol}", range)));

    // A range such as "8000-8080/tcp" matches both protocols if it names none.
    private static bool IsInRange(string port, string range)
    {
        var (own, wanted) = ($"{port}/tcp".Split('/'), range.Split('/'));
        var ends = wanted[0].Split('-');
        return int.TryParse(own[0], out var number) && int.TryParse(ends[0], out var first)
            && int.TryParse(ends[^1], out var last) && number >= first && number <= last
            && (wanted.Length == 1 || IsSame(wanted[1], own[1]));
    }

    private static bool IsSame(string left, string right) =>
        string.Equals(left, right, StringComparison.OrdinalIgnoreCase);

    private static string Number(int number) => number.ToString(CultureInfo.InvariantCulture);
}
