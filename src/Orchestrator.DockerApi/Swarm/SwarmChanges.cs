using Orchestrator.Model;
using Orchestrator.Model.Secrets;

namespace Orchestrator.DockerApi.Swarm;

/// <summary>Turns the updates of the cluster into Swarm's events.</summary>
internal sealed class SwarmChanges
{
    private Dictionary<string, Shown>? _known;

    /// <param name="isWhole">True for the first update of a stream, which lists all objects.</param>
    public List<LocalEvent> Follow(ClusterUpdate update, bool isWhole)
    {
        var now = isWhole ? [] : new Dictionary<string, Shown>(_known ?? []);
        foreach (var shown in ListChanged(update))
            now[shown.Id] = shown;
        foreach (var id in ListRemoved(update))
            now.Remove(id);
        var before = _known ?? now;
        _known = now;
        return [.. before.Keys.Union(now.Keys)
            .SelectMany(id => Compare(before.GetValueOrDefault(id), now.GetValueOrDefault(id)))];
    }

    private static IEnumerable<Shown> ListChanged(ClusterUpdate update) =>
    [
        .. update.Networks.Select(Show), .. update.Secrets.Select(Show),
        .. update.Services.Select(status => status.Service).Where(service => service.Run is null).Select(Show),
        .. update.Nodes.Select(Show),
    ];

    // A service has ended for Docker as soon as its removal begins.
    private static IEnumerable<string> ListRemoved(ClusterUpdate update) =>
    [
        .. update.Services.Where(status => status.Service.Removing).Select(status => status.Service.Id)
            .Concat(update.RemovedServices).Select(id => SwarmNames.IdOf("service", id)),
        .. update.RemovedNodes.Select(id => SwarmNames.IdOf("node", id)),
        .. update.RemovedNetworks.Select(id => SwarmNames.IdOf("network", id)),
        .. update.RemovedSecrets.Select(secret => Show(secret).Id),
    ];

    private static LocalEvent[] Compare(Shown? old, Shown? now) => (old, now) switch
    {
        (null, not null) => [Create(now, "create")],
        (not null, null) => [Create(old, "remove")],
        (not null, not null) when old.SpecHash != now.SpecHash || !old.Facts.SequenceEqual(now.Facts) =>
            [new(Create(now, "update")) { Attributes = { Differences(old, now).ToDictionary() } }],
        _ => [],
    };

    private static IEnumerable<(string, string)> Differences(Shown old, Shown now) => old.Facts.Zip(now.Facts)
        .Where(pair => pair.First != pair.Second).SelectMany(pair => new[]
        {
            ($"{pair.First.Name}.old", pair.First.Value), ($"{pair.First.Name}.new", pair.Second.Value),
        })
        .Where(fact => fact.Item2.Length > 0);

    private static LocalEvent Create(Shown shown, string action)
    {
        var told = new LocalEvent { Type = shown.Type, Action = action, Id = shown.Id };
        told.Attributes["name"] = shown.Name;
        if (shown.Type == "network")
            told.Attributes["type"] = "overlay";
        return told;
    }

    private static Shown Show(Network network) =>
        new("network", SwarmNames.IdOf("network", network.Id), network.Id, 0, []);

    private static Shown Show(Secret secret)
    {
        var (kind, name) = (SecretRules.Name(secret.Kind), SwarmSecret.NameOf(secret.Stack, secret.Name));
        return new(kind, SwarmNames.IdOf(kind, name), name, secret.GetHashCode(), []);
    }

    private static Shown Show(Service service) => new(
        "service", ClusterCalls.IdOf(service), ClusterCalls.NameOf(service),
        HashCode.Combine(service.SpecRevision, service.Spec),
        [
            ("image", service.Spec.Container.Image), ("replicas", $"{service.Spec.Replicas}"),
            ("updatestate", ServiceJson.UpdateStateOf(service)),
        ]);

    private static Shown Show(Node node) => new(
        "node", NodeJson.IdOf(node), node.Hostname, node.Labels.GetHashCode(),
        [("availability", NodeJson.AvailabilityOf(node)), ("state", NodeJson.StateOf(node))]);

    private sealed record Shown(string Type, string Id, string Name, int SpecHash, (string Name, string Value)[] Facts);
}
