using Orchestrator.Engine.Containers;
using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>The next step for a replica.</summary>
public enum ReplicaStep
{
    /// <summary>Do nothing until the container or the wanted state changes.</summary>
    Wait,

    /// <summary>Pull the image, join the networks and create the container.</summary>
    Prepare,
    Start,

    /// <summary>Report that the container runs.</summary>
    NoteRunning,
    Stop,

    /// <summary>Run the ended container again, because no leader can replace the replica.</summary>
    Renew,

    /// <summary>Set the final state, because no process of the replica runs any more.</summary>
    Finish,

    /// <summary>Free the resources of an ended replica.</summary>
    Release,
    Remove,
}

/// <summary>The facts from which the next step for a replica follows.</summary>
/// <param name="State">The last observed state of the replica.</param>
/// <param name="ReplicaGoal">The state that the servers want.</param>
/// <param name="Container">The state of the container, or null if there is none.</param>
/// <param name="Unhealthy">True if the container must be stopped because of its health check.</param>
/// <param name="Released">True if the container's network and writable layer have been removed.</param>
public readonly record struct ReplicaFacts(ReplicaState State, ReplicaGoal ReplicaGoal, ContainerState? Container,
    bool Unhealthy, bool Released)
{
    /// <summary>True if the container has ended, and its node must start it again without a leader.</summary>
    public bool Renews { get; init; }

    public static ReplicaGoal GoalOf(Assignment assignment) =>
        assignment.Desired == DesiredState.DesiredRunning ? ReplicaGoal.Run : ReplicaGoal.Shutdown;

    public static bool IsFinal(ReplicaState state) => state >= ReplicaState.Complete;

    /// <summary>Returns whether the replica ended before its container ever ran. A restarted agent must not start such
    /// a replica, because the servers may have placed its successor elsewhere.</summary>
    public static bool HasEndedUnstarted(Observed observed) => IsFinal(observed.State) && observed.StartedMs == 0;

    /// <summary>Decides the next step from the facts alone. It does not depend on earlier steps, so a restarted agent
    /// continues correctly.</summary>
    public ReplicaStep Next()
    {
        var alive = Container is ContainerState.Starting or ContainerState.Running;
        if (IsFinal(State))
            return alive ? ReplicaStep.Stop : !Released ? ReplicaStep.Release : ReplicaGoal == ReplicaGoal.Remove
                ? ReplicaStep.Remove : ReplicaStep.Wait;
        if (Renews && !alive && ReplicaGoal == ReplicaGoal.Run)
            return ReplicaStep.Renew;
        if (ReplicaGoal != ReplicaGoal.Run || Unhealthy)
            return alive ? ReplicaStep.Stop : ReplicaStep.Finish;
        return Container switch
        {
            null => State < ReplicaState.Ready ? ReplicaStep.Prepare : ReplicaStep.Finish,
            ContainerState.Created => State < ReplicaState.Running ? ReplicaStep.Start : ReplicaStep.Finish,
            ContainerState.Ended => ReplicaStep.Finish,
            // An earlier agent has requested the start of the container. The engine will soon report the result.
            ContainerState.Starting => ReplicaStep.Wait,
            _ => State < ReplicaState.Running ? ReplicaStep.NoteRunning : ReplicaStep.Wait,
        };
    }
}
