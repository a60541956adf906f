using System.Collections.Concurrent;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Model;

namespace Orchestrator.Agent.Networking;

/// <summary>
/// The published ports and addresses of this node's containers. This class also remembers replicas that have ended
/// while the leader still lists them as backends, so that they get no traffic.
/// </summary>
internal sealed class NodeContainers
{
    private readonly ConcurrentDictionary<string, PublishedContainer> _containers = new(StringComparer.Ordinal);

    // The service of each ended replica, by the replica's id. The leader may still list these replicas as backends, but
    // this node must send them no more requests.
    private readonly ConcurrentDictionary<string, string> _ended = new(StringComparer.Ordinal);

    public IReadOnlyCollection<KeyValuePair<string, PublishedContainer>> All => [.. _containers];

    public PublishedContainer? Find(string id) => _containers.GetValueOrDefault(id);

    public void Put(Assignment replica, Attachment attachment, bool isStarting) => _containers[replica.ReplicaId] =
        new PublishedContainer([.. ReplicaAddresses.HostPorts(replica, attachment.Outward)], attachment.Addresses)
        {
            ServiceId = replica.ServiceId, IsGuarded = replica.Spec.Allow is not null, IsStarting = isStarting,
        };

    public void Put(string id, PublishedContainer container) => _containers[id] = container;

    /// <returns>False if the container is gone, or was not marked as starting.</returns>
    public bool EndStart(string id) =>
        Find(id) is { IsStarting: true } known && _containers.TryUpdate(id, known with { IsStarting = false }, known);

    public bool Remove(string id) => _containers.TryRemove(id, out _);

    public void NoteEnded(Assignment replica) => _ended[replica.ReplicaId] = replica.ServiceId;

    /// <summary>
    /// Forgets an ended replica. Call this only when the leader no longer lists it as a backend. If it were forgotten
    /// earlier, this node would send it requests again.
    /// </summary>
    public void ForgetEnded(string replicaId) => _ended.TryRemove(replicaId, out _);

    /// <summary>
    /// Returns the service without those backends that have already ended on this node, because the leader may not know
    /// this yet.
    /// </summary>
    public ServiceEndpoint WithoutEnded(ServiceEndpoint endpoint)
    {
        if (_ended.IsEmpty || !endpoint.Networks.Any(n => n.Backends.Concat(n.Slots).Concat(n.Starting).Any(IsEnded)))
            return endpoint;
        var rest = endpoint.Clone();
        foreach (var backends in rest.Networks.SelectMany(n => new[] { n.Backends, n.Slots, n.Starting }))
            foreach (var ended in backends.Where(IsEnded).ToArray())
                backends.Remove(ended);
        return rest;
    }

    private bool IsEnded(Backend backend) => _ended.ContainsKey(backend.ReplicaId);
}
