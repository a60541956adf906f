using Microsoft.Extensions.Logging;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>The table of all replicas of this node. Each replica has its own <see cref="ReplicaRunner"/>, so that a
/// replica that hangs does not block the others.</summary>
internal sealed class ReplicaTable
{
    private readonly IReplicaMachine _machine;
    private readonly TimeProvider _time;
    private readonly CancellationToken _stopping;
    private readonly FileTurns _files;
    private readonly Dictionary<string, ReplicaRunner> _runners = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();

    public ReplicaTable(IReplicaMachine machine, TimeProvider time, CancellationToken stopping)
    {
        (_machine, _time, _stopping) = (machine, time, stopping);
        _files = new(() => All, time);
    }

    /// <summary>Continues to manage the replicas that an earlier agent started.</summary>
    public void Resume(IReadOnlyList<ReplicaRecord> records)
    {
        lock (_lock)
            foreach (var record in records)
                Run(record);
    }

    public IReadOnlyList<ReplicaRunner> All
    {
        get
        {
            lock (_lock)
                return [.. _runners.Values];
        }
    }

    public void Apply(Assignments assignments)
    {
        lock (_lock)
        {
            // A waiting replica must learn that its service is removed before the one in its way loses that mark.
            foreach (var assignment in assignments.Put.OrderByDescending(each => each.ServiceRemoved))
                Put(assignment);
            foreach (var id in NoLongerAssigned(assignments, _runners.Keys))
                _runners[id].Remove(wasGivenUp: assignments.Whole);
        }
    }

    /// <summary>Returns those replicas in <paramref name="held"/> that this node must remove. The assignments either
    /// name them, or are the leader's complete list. In that case, every replica that is not in the list is
    /// removed.</summary>
    internal static IReadOnlyList<string> NoLongerAssigned(Assignments assignments, IEnumerable<string> held)
    {
        if (!assignments.Whole)
            return [.. held.Where(assignments.Remove.Contains)];
        var put = assignments.Put.Select(a => a.ReplicaId).ToHashSet(StringComparer.Ordinal);
        return [.. held.Where(id => !put.Contains(id))];
    }

    public IReadOnlyList<SetObservedReport> Observed()
    {
        lock (_lock)
            return [.. _runners.Values.Select(r => new SetObservedReport { ReplicaId = r.Id, Observed = r.Observed })];
    }

    /// <summary>
    /// Describes the replicas that should run and have not ended. A cluster that was restored from a backup asks for
    /// them.
    /// </summary>
    public IReadOnlyList<FoundReplica> Held()
    {
        lock (_lock)
            return
            [
                .. from runner in _runners.Values
                   let replica = runner.Assignment
                   where replica.Desired == DesiredState.DesiredRunning && !runner.IsForgotten
                       && !ReplicaFacts.IsFinal(runner.Observed.State)
                   select new FoundReplica
                   {
                       ReplicaId = replica.ReplicaId, ServiceId = replica.ServiceId, Stack = replica.Stack,
                       Service = replica.Service, Slot = replica.Slot, Spec = replica.Spec,
                       Observed = runner.Observed.Shortened(),
                   },
            ];
    }

    public ReplicaRunner? FindRunner(string replicaId)
    {
        lock (_lock)
            return _runners.GetValueOrDefault(replicaId);
    }

    public bool Holds(string replicaId)
    {
        lock (_lock)
            return _runners.ContainsKey(replicaId);
    }

    /// <summary>Returns whether the replica is on this node and has not ended.</summary>
    public bool IsUnderWay(string replicaId)
    {
        lock (_lock)
            return _runners.TryGetValue(replicaId, out var runner) && !ReplicaFacts.IsFinal(runner.Observed.State);
    }

    /// <summary>Returns a name such as "web.1".</summary>
    public string NameOf(string replicaId)
    {
        lock (_lock)
            return _runners.TryGetValue(replicaId, out var runner) ? $"{runner.Assignment.Service}.{runner.Assignment.Slot}" : replicaId;
    }

    private void Put(Assignment assignment)
    {
        if (_runners.TryGetValue(assignment.ReplicaId, out var runner))
        {
            if (!runner.Assignment.Equals(assignment))
                runner.Update(assignment);
            return;
        }
        var record = new ReplicaRecord(assignment, new Observed { State = ReplicaState.Assigned });
        _machine.Save(record);
        Run(record);
    }

    private void Run(ReplicaRecord record)
    {
        var runner = new ReplicaRunner(_machine, _time, _files, record);
        _runners.Add(runner.Id, runner);
        CarryAsync(runner).Detach();
    }

    private async Task CarryAsync(ReplicaRunner runner)
    {
        // Return to the caller before the work begins. The caller has locked this table, and others would have to wait
        // for the work.
        await Task.Yield();
        try
        {
            await runner.RunAsync(_stopping);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            return;
        }
        lock (_lock)
            _runners.Remove(runner.Id);
        runner.Dispose();
        _machine.Logger.LogDebug("replica {Id} is removed", runner.Id);
    }
}
