using System.Collections.Concurrent;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Egress;

namespace Orchestrator.Agent.Egress;

/// <summary>Enforces the egress lists of this node's replicas. It does nothing for replicas without a list.</summary>
internal sealed class EgressGuard : IDisposable
{
    private readonly ConcurrentDictionary<string, LimitedReplica> _replicas = [];
    private readonly NetnsThread _host;
    private readonly EgressTable _table;
    private volatile IReadOnlyList<NetworkPlan> _plans = [];

    public EgressGuard(NetnsThread host, TimeProvider time)
    {
        (_host, Refusals) = (host, new RefusalCounts(time));
        _table = new EgressTable(Refusals, time);
    }

    public RefusalCounts Refusals { get; }

    /// <summary>Writes the rules of a replica that has not started yet.</summary>
    /// <exception cref="IOException">The rules are not in force, so the replica must not start.</exception>
    public async Task LimitAsync(Assignment replica, Attachment attachment)
    {
        try
        {
            await RegisterAsync(replica, attachment, _table.Add);
        }
        catch (IOException e)
        {
            throw new IOException($"this node cannot enforce x-orc-egress: {e.Message}", e);
        }
    }

    /// <summary>Takes over a replica of an earlier agent. Call this for all of them before the first plan.</summary>
    public Task AdoptAsync(Assignment replica, Attachment attachment) =>
        RegisterAsync(replica, attachment, _table.Adopt);

    /// <returns>Null if the replica has no list.</returns>
    public DnsForwarder? FindForwarder(string replicaId)
    {
        if (!_replicas.TryGetValue(replicaId, out var replica))
            return null;
        return new NameFilter(replica, Refusals, (answer, ports) => OpenAsync(replica, answer, ports)).ForwardAsync;
    }

    /// <summary>Removes the rules of a replica. A sidecar that still runs then reaches nothing.</summary>
    public async Task ReleaseAsync(string replicaId)
    {
        try
        {
            if (_replicas.TryRemove(replicaId, out var replica))
                await _host.RunAsync(() => _table.Remove(replica));
        }
        catch (IOException)
        {
            // The rules that are left allow nothing new. The next mending removes them, or logs the reason.
        }
    }

    /// <summary>Calls <paramref name="apply"/>. The addresses of a node are closed before it adds the routes to them,
    /// and until it has removed these.</summary>
    public async Task FollowAsync(NetworkPlan plan, Func<Task> apply)
    {
        await _host.RunAsync(() => _table.Follow(_plans = [.. _plans.Take(1), plan]));
        await apply();
        await _host.RunAsync(() => _table.Follow(_plans = [plan]));
    }

    /// <summary>Restores rules that another program has removed, and reads the kernel's counters.</summary>
    public Task MendAsync() => _host.RunAsync(() =>
    {
        _table.Mend();
        _table.Count();
    });

    /// <inheritdoc cref="EgressTable.Dispose"/>
    public void Dispose() => _host.RunAsync(_table.Dispose).GetAwaiter().GetResult();

    private Task RegisterAsync(Assignment replica, Attachment attachment, Action<LimitedReplica> register)
    {
        if (EgressLists.Of(replica.Spec).Count == 0 || attachment.Addresses.Count == 0)
            return Task.CompletedTask;
        var limited = _replicas.GetOrAdd(replica.ReplicaId, new LimitedReplica(replica, attachment));
        return _host.RunAsync(() => register(limited));
    }

    private Task OpenAsync(LimitedReplica replica, DnsAnswer answer, IReadOnlyList<int> ports)
    {
        if (_plans is not { Count: > 0 } plans)
            throw new IOException("the node has no networks yet");
        var destinations = answer.Addresses.Where(address => !plans.Any(plan => InnerAddresses.Contains(plan, address)))
            .SelectMany(address => ports.Select(port => new Destination(address, port)))
            .Take(ResolvedAddresses.MostOfOneAnswer).ToList();
        var lifetimeMs = ResolvedAddresses.LifetimeMs(answer.TtlSeconds);
        return _host.RunAsync(() => _table.Open(replica, destinations, lifetimeMs));
    }
}
