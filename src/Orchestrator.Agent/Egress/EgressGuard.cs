using System.Collections.Concurrent;
using System.Net;
using System.Net.NetworkInformation;
using Orchestrator.Agent.Endpoints;
using Orchestrator.Engine.Networks;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Egress;
using Orchestrator.Model.Specs;

namespace Orchestrator.Agent.Egress;

/// <summary>Enforces the egress lists of this node's replicas. It does nothing for replicas without a list.</summary>
internal sealed class EgressGuard : IDisposable
{
    private readonly ConcurrentDictionary<string, LimitedReplica> _replicas = [];
    private readonly ConcurrentDictionary<string, ServiceSpec> _assigned = [];
    private readonly NetnsThread _host;
    private readonly EgressTable _table;
    private volatile IReadOnlyList<NetworkPlan> _plans = [];

    /// <param name="metadata">Stands for the addresses of <see cref="MetadataServices"/> in tests.</param>
    public EgressGuard(NetnsThread host, TimeProvider time, IReadOnlyList<AddressBlock>? metadata = null)
    {
        (_host, Refusals) = (host, new RefusalCounts(time));
        _table = new EgressTable(Refusals, time, metadata ?? MetadataServices.All);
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

    /// <summary>Gives running replicas the lists of their latest assignments.</summary>
    public Task ChangeListsAsync(IReadOnlyList<Assignments> all)
    {
        foreach (var assignments in all)
        {
            foreach (var id in assignments.Whole ? _assigned.Keys : assignments.Remove)
                _assigned.TryRemove(id, out _);
            foreach (var replica in assignments.Put.Where(each => each.Spec?.HasEgressList() == true))
                _assigned[replica.ReplicaId] = replica.Spec;
        }
        var changed = all.SelectMany(assignments => assignments.Put).Select(each => each.ReplicaId).Distinct()
            .Select(id => (Replica: _replicas.GetValueOrDefault(id), Spec: _assigned.GetValueOrDefault(id)))
            .Where(each => each is (not null, not null) && !each.Replica.HasListsOf(each.Spec))
            .ToDictionary(each => each.Replica!, each => each.Spec!);
        return changed.Count == 0 ? Task.CompletedTask : _host.RunAsync(() => _table.Change(changed));
    }

    /// <returns>Null if the replica has no list.</returns>
    public DnsForwarder? FindForwarder(string replicaId)
    {
        if (!_replicas.TryGetValue(replicaId, out var replica))
            return null;
        return new NameFilter(replica, Refusals, (answer, name) => OpenAsync(replica, answer, name)).ForwardAsync;
    }

    /// <summary>Returns whether only a listed network opens an address. Before the first plan, each may be a node's.
    /// </summary>
    public bool IsInner(IPAddress address) => _plans is not { Count: > 0 } plans
        || plans.Any(plan => InnerAddresses.Contains(plan, address))
        || NetworkInterface.GetAllNetworkInterfaces().SelectMany(link => link.GetIPProperties().UnicastAddresses)
            .Any(own => own.Address.Equals(address));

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
        return _host.RunAsync(() =>
        {
            // The lists may have changed while the replica was being prepared.
            limited.TakeLists(_assigned.GetValueOrDefault(replica.ReplicaId, replica.Spec));
            register(limited);
        });
    }

    private Task OpenAsync(LimitedReplica replica, DnsAnswer answer, string name)
    {
        if (_plans is not { Count: > 0 } plans)
            throw new IOException("the node has no networks yet");
        var addresses = answer.Addresses.Where(address => !plans.Any(plan => InnerAddresses.Contains(plan, address)));
        var lifetimeMs = ResolvedAddresses.LifetimeMs(answer.TtlSeconds);
        // The ports are read on the table's thread, because the lists may have changed since the question.
        return _host.RunAsync(() => _table.Open(replica, name, replica.DestinationsOf(name, addresses), lifetimeMs));
    }
}
