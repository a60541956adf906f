using Orchestrator.Model;
using Orchestrator.Model.State;

namespace Orchestrator.Simulation.Users;

/// <summary>A request of a user to the API. Each kind has its own class, and <see cref="UserActions"/> lists
/// them.</summary>
internal abstract class UserAction
{
    /// <summary>The description in the trace.</summary>
    public abstract string Text { get; }

    /// <summary>The object of the request. Of all acknowledged requests for one object, only the last one must be
    /// visible at the end.</summary>
    public abstract string Subject { get; }

    /// <summary>Returns the operation that the API makes from the leader's state. Null: the API refuses the
    /// request.</summary>
    public abstract Operation? ToOperation(ClusterState state);

    /// <summary>Returns the operations that the API puts into the same change, before that one.</summary>
    public virtual IEnumerable<Operation> Preparations(ClusterState state) => [];

    /// <summary>Returns the operations that the API puts into the same change, after that one.</summary>
    public virtual IEnumerable<Operation> Sequels(ClusterState state) => [];

    /// <summary>Returns whether the effect of the other request may disappear after this one.</summary>
    public virtual bool Replaces(UserAction other) => other.Subject == Subject;

    /// <summary>Returns whether the state shows the effect of the request.</summary>
    public abstract bool IsDone(ClusterState state);

    /// <summary>Half of the stops and restarts are those of Compose, which keep the files of the replicas.</summary>
    protected static Ending? ChooseEnding(ClusterState state) =>
        state.Revision % 2 == 0 ? new Ending { KeepsFiles = true } : null;
}
