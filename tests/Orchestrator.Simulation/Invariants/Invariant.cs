using Orchestrator.Model;
using Orchestrator.Model.Reconciling;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Agents;
using Orchestrator.Simulation.Machines;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A rule that must hold in every run. Related rules share a class, and <see cref="Checks"/> lists the
/// classes.</summary>
internal abstract class Invariant(SimulatedCluster cluster)
{
    protected SimulatedCluster Cluster => cluster;

    /// <summary>Called after every committed change.</summary>
    public virtual void Applied(ClusterState before, LogEntry entry)
    {
    }

    /// <summary>Called after every decision of the reconciler, even if that server has lost its leadership without
    /// noticing.</summary>
    public virtual void Reconciled(ClusterState state, long nowMs, ReconcileResult result)
    {
    }

    public virtual void Asked(UserRequest request)
    {
    }

    public virtual void Acknowledged(UserRequest request, ChangeResult result)
    {
    }

    /// <summary>Called when a container has started.</summary>
    public virtual void Started(SimulatedMachine machine, Assignment assignment)
    {
    }

    /// <summary>Called before an agent drains and stops a running replica.</summary>
    public virtual void Stopping(SimulatedAgent agent, Assignment replica)
    {
    }

    /// <summary>Called when records of a volume have left a machine for good, and nobody has used --force.</summary>
    public virtual void Deleted(SimulatedMachine machine, string volume, IEnumerable<DataRecord> records, string how)
    {
    }

    /// <summary>Called several times a second.</summary>
    public virtual void Check()
    {
    }

    /// <summary>Lists what is still wrong after all failures have ended. The run succeeds when the list stays
    /// empty.</summary>
    public virtual IEnumerable<string> Unsettled() => [];

    protected InvariantViolationException Violation(string what) => new($"{GetType().Name}: {what}");
}
