using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>The images that were pulled for replicas which have not arrived yet. No container uses them, so a node
/// that is short of disk space would remove them. The class is thread-safe.</summary>
internal sealed class AwaitedImages(TimeProvider time)
{
    // The node gets no word if the replica goes elsewhere.
    internal static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Awaited> _byReplica = new(StringComparer.Ordinal);

    public IReadOnlyList<string> Digests
    {
        get
        {
            lock (_lock)
                return [.. _byReplica.Values.Where(image => !HasExpired(image)).Select(image => image.Digest)];
        }
    }

    public void Apply(Assignments assignments)
    {
        lock (_lock)
        {
            if (assignments.PullsSet)
                EndRequests();
            foreach (var pull in assignments.Pulls)
                _byReplica[pull.ReplicaId] = new(pull.ImageDigest, RequestEnded: null);
            foreach (var arrived in assignments.Put)
                _byReplica.Remove(arrived.ReplicaId);
        }
    }

    private void EndRequests()
    {
        foreach (var (replica, image) in _byReplica.ToList())
        {
            if (HasExpired(image))
                _byReplica.Remove(replica);
            else if (image.RequestEnded is null)
                _byReplica[replica] = image with { RequestEnded = time.GetTimestamp() };
        }
    }

    private bool HasExpired(Awaited image) => image.RequestEnded is { } end && time.GetElapsedTime(end) >= MaxWait;

    private sealed record Awaited(string Digest, long? RequestEnded);
}
