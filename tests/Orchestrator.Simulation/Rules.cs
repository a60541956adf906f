using Orchestrator.Agent.Replicas;
using Orchestrator.Agent.Standbys;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Nodes;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;
using Orchestrator.Model.Changes;
using Orchestrator.Model.Doctor;
using Orchestrator.Model.Endpoints;
using Orchestrator.Model.Fencing;
using Orchestrator.Model.Images;
using Orchestrator.Model.Nodes;
using Orchestrator.Model.Planning;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.Sleeping;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Standbys;
using Orchestrator.Model.State;
using Orchestrator.Model.Status;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Simulation;

/// <summary>Calls the real decisions of the product. A planted bug overrides one of the methods.</summary>
internal class Rules
{
    /// <summary>The format level at which the cluster starts.</summary>
    public virtual int FirstLevel => FormatLevel.Newest;

    /// <summary>If this is set, no other invariant is checked, because a general one would find most planted bugs
    /// first.</summary>
    public Type? OnlyInvariant { get; init; }

    /// <param name="server">The name of the server that applies the change. The result must not depend on it.</param>
    public virtual (ClusterState State, ChangeResult Result) Apply(ClusterState state, Change change, ulong revision, ulong term, string server) =>
        state.Apply(change, revision, term);

    public virtual ReconcileResult Reconcile(ClusterState state, long nowMs, ulong seed) => Reconciler.Reconcile(state, nowMs, seed);

    /// <summary>Chooses the nodes that have the images of the cluster's registry. Silent nodes are replaced earlier
    /// than in the product, because a run has only minutes.</summary>
    public virtual IReadOnlyList<Operation> Copies(ClusterState state, long nowMs) =>
        CopyPlan.Next(state, nowMs, lostAfterMs: 8000);

    public virtual ChangeAlerts? Alerts(
        AlertRounds rounds, ClusterState state, IReadOnlyList<Finding> findings, IReadOnlyList<Finding> unserved,
        long nowMs) => rounds.Next(state, findings, unserved, nowMs);

    public virtual IReadOnlyList<Operation> Sleep(ClusterState state, SleepFacts facts, long nowMs) =>
        new SleepPlan(state, facts, nowMs).Next();

    /// <summary>Returns what a command that waits for a stack sees of it.</summary>
    public virtual WatchStackResponse Watched(ClusterState state, string stack) => ServiceCounts.OfStack(state, stack);

    public virtual IEnumerable<Finding> Findings(ClusterState state, long nowMs) => WorkloadChecks.Of(state, nowMs);

    public virtual ServiceEndpoint? Endpoint(ClusterState state, Service service) =>
        EndpointView.Compute(state, service);

    public virtual StackApply? FindLastUp(ClusterState state, IReadOnlyList<StackApply> applies) =>
        EarlierApplies.FindLastUp(state, applies);

    public virtual ReturnPlan PlanReturn(ClusterState state, StackApply apply, bool isAutomatic) =>
        new WayBack(state, apply) { Failed = isAutomatic ? ["web"] : null }.Plan();

    public virtual Forecaster Forecaster(ClusterState state, ForecastFacts facts) => new Forecaster(state, facts);

    /// <summary>Returns the facts by which the leader decides about standbys.</summary>
    public virtual StandbyFacts Seen(StandbyFacts facts) => facts;

    /// <summary>Returns whether a standby extends the owner's lease.</summary>
    public virtual bool TryGrant(LeaseGrants grants, StandbyOrder order) => grants.TryGrant(order);

    public virtual bool HasLease(ServedVolume order) => order.HasLease;

    public virtual DataObstacle? WhyNotDelete(ClusterState state, Volume volume, string nodeId) =>
        DataRules.WhyNotDelete(state, volume, nodeId);

    /// <summary>Whether a move sends what was written during its first pass.</summary>
    public virtual bool SendsLastChanges => true;

    public virtual ClusterView View(ClusterState state, ClusterView? before, Departures departures) => ClusterView.Of(state, before, departures);

    public virtual Assignments Whole(NodeAssignments assignments, ClusterView view) => assignments.Whole(view);

    /// <summary>Returns whether the node was removed from the cluster, so that its session must end.</summary>
    public virtual bool IsRemoved(NodeAssignments assignments, ClusterView view) => assignments.IsRemoved(view);

    public virtual Assignments? Difference(NodeAssignments assignments, ClusterView view) => assignments.Difference(view);

    public virtual IReadOnlyList<Operation> Registration(Register register, ClusterState state) =>
        Control.Dispatching.Registration.Operations(register, state);

    public virtual bool IsOn(ClusterState state, string replicaId, string nodeId) => Control.Dispatching.Registration.IsOn(state, replicaId, nodeId);

    public virtual Heartbeats Heartbeats(ClusterState state, TimeProvider time) => Control.Dispatching.Heartbeats.Of(state, HeartbeatRule.Default, time);

    /// <summary>Half of the seeds have the shipped times. The others have <c>--node-down-after 3s</c>, with which many
    /// more nodes are down during a run. Most planted bugs need that.</summary>
    public virtual bool HasShippedTimes(ulong seed) => OnlyInvariant is null && seed % 2 == 0;

    public virtual IReadOnlyList<NodeStatusChange> Statuses(
        ClusterState state, SilenceLimits limits, long nowMs, IReadOnlyList<NodeSigns> signs,
        Func<string, Silence> silenceOf) => new NodeJudge(state, limits, nowMs, silenceOf).Changes(signs);

    public virtual IReadOnlyList<Operation> Conditions(NodeConditions conditions) => conditions.FindChanges();

    /// <summary>Returns operations that give up replicas on silent nodes, so that they can be replaced.</summary>
    public virtual IReadOnlyList<Operation> GiveUp(GivingUp givingUp, ClusterState state, Func<string, Silence> silenceOf) => givingUp.Next(state, silenceOf);

    /// <summary>Returns the term that the leader writes into its changes. The changes are refused after a later leader
    /// has changed the state.</summary>
    public virtual ulong TermOf(ulong leadership) => leadership;

    /// <summary>Returns the machine that the agent's loops use.</summary>
    public virtual IReplicaMachine Machine(IReplicaMachine machine) => machine;

    /// <summary>Stops replicas that must not run twice when no server answers for too long.</summary>
    public virtual Task FenceAsync(ReplicaTable replicas, NodeLease lease, TimeProvider time) =>
        new Fencing(replicas, lease, time).RunAsync(CancellationToken.None);

    /// <summary>Returns the assignments that the agent's loops receive.</summary>
    public virtual Assignments Heard(Assignments told) => told;
}
