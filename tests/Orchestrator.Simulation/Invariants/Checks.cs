using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Agents;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Invariants;

/// <summary>Calls all invariants of a run.</summary>
internal sealed class Checks(SimulatedCluster cluster)
{
    private readonly IReadOnlyList<Invariant> _all =
        [.. (cluster.KeepsData ? CreateForData(cluster) : CreateAll(cluster))
            .Where(i => cluster.Rules.OnlyInvariant is not { } only || i.GetType() == only)];

    private static Invariant[] CreateAll(SimulatedCluster cluster) =>
    [
        new Determinism(cluster),
        new StateLaws(cluster),
        new Terms(cluster),
        new ReplicasAdvance(cluster),
        new Placements(cluster),
        new Disruptions(cluster),
        new Specs(cluster),
        new Slots(cluster),
        new BackOff(cluster),
        new Endpoints(cluster),
        new Traffic(cluster),
        new NodeStatuses(cluster),
        new NeedlessLosses(cluster),
        new Services(cluster),
        new JobRuns(cluster),
        new SingleAttempts(cluster),
        new LeftBehind(cluster),
        new Volumes(cluster),
        new StableSlots(cluster),
        new SoleUses(cluster),
        new StandbyVolumes(cluster),
        new ExtendedLeases(cluster),
        new SharedMounts(cluster),
        new SecretContents(cluster),
        new ImagesFirst(cluster),
        new RegistryImages(cluster),
        new Outages(cluster),
        new SleepingServices(cluster),
        new TrueVerdicts(cluster),
        new PlannedReplacements(cluster),
        new ReadyEntries(cluster),
        new WaysBack(cluster),
        new KeptPlaces(cluster),
        new OrderlyShutdowns(cluster),
        new FitNodes(cluster),
        new LonePrograms(cluster),
        new HarmlessMoves(cluster),
        new OwnGpus(cluster),
        new FiniteReliefs(cluster),
        new Parallelism(cluster),
        new Canaries(cluster),
        new UnreachedSlots(cluster),
        new TrueForecasts(cluster),
    ];

    // The other invariants assume that the state never goes back.
    private static Invariant[] CreateForData(SimulatedCluster cluster) =>
        [new StateLaws(cluster), new StandbyVolumes(cluster), new KeptData(cluster), new WaitingServices(cluster)];

    public void Deleted(SimulatedMachine machine, string volume, IEnumerable<DataRecord> records, string how)
    {
        cluster.Trace.Write(machine.Name, $"{volume} is deleted {how}");
        foreach (var invariant in _all)
            invariant.Deleted(machine, volume, records, how);
    }

    public void Applied(ClusterState before, LogEntry entry)
    {
        Trace(entry);
        foreach (var invariant in _all)
            invariant.Applied(before, entry);
    }

    public void Reconciled(ClusterState state, long nowMs, ReconcileResult result)
    {
        foreach (var invariant in _all)
            invariant.Reconciled(state, nowMs, result);
    }

    public void Asked(UserRequest request)
    {
        foreach (var invariant in _all)
            invariant.Asked(request);
    }

    public void Acknowledged(UserRequest request, ChangeResult result)
    {
        foreach (var invariant in _all)
            invariant.Acknowledged(request, result);
    }

    public void Started(SimulatedMachine machine, Assignment assignment)
    {
        foreach (var invariant in _all)
            invariant.Started(machine, assignment);
    }

    public void Stopping(SimulatedAgent agent, Assignment replica)
    {
        foreach (var invariant in _all)
            invariant.Stopping(agent, replica);
    }

    public void CheckAll()
    {
        foreach (var invariant in _all)
            invariant.Check();
    }

    public IReadOnlyList<string> Unsettled() => [.. _all.SelectMany(i => i.Unsettled().Select(u => $"{i.GetType().Name}: {u}"))];

    private void Trace(LogEntry entry)
    {
        if (!cluster.Trace.IsOn)
            return;
        var refused = entry.Result.Refusal is { } refusal ? $" REFUSED: {refusal.Message}" : "";
        var operations = string.Join("; ", entry.Change.Operations.Select(ChangeText.Of));
        cluster.Trace.Write("log", $"{entry.Revision} term {entry.Term} {operations}{refused}");
    }
}
