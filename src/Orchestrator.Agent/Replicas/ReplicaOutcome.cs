using Orchestrator.Engine.Containers;
using Orchestrator.Model;

namespace Orchestrator.Agent.Replicas;

/// <summary>Decides the final state of a replica that no longer runs.</summary>
public static class ReplicaOutcome
{
    /// <summary>Returns the final state of a replica. If its container was stopped because of its health check,
    /// <paramref name="unhealthy"/> is the last output of the check. Otherwise it is null.</summary>
    public static Observed Of(Observed last, ReplicaGoal goal, ContainerExit? exit, string? unhealthy, long nowMs)
    {
        var final = last.Clone();
        final.Pid = 0;
        final.NotReady = false;
        final.MissingPorts.Clear();
        final.FinishedMs = exit?.FinishedAtUnixMs ?? nowMs;
        final.ExitCode = exit?.ExitCode ?? 0;
        final.OomKilled = exit?.OomKilled ?? false;
        (final.State, final.Message) = Judge(last.State, goal, exit, unhealthy);
        return final;
    }

    /// <summary>Returns the final state after an error. If the container had not started yet, the replica is rejected,
    /// because the node or the image is the cause. Otherwise it has failed.</summary>
    public static Observed OfError(Observed last, string message, ContainerExit? exit, long nowMs)
    {
        var final = Of(last, ReplicaGoal.Run, exit, null, nowMs);
        final.State = last.State < ReplicaState.Starting ? ReplicaState.Rejected : ReplicaState.Failed;
        final.Message = message;
        return final;
    }

    /// <summary>Marks a replica that its node stopped because the node could not reach any server for too
    /// long.</summary>
    public static Observed AsFenced(this Observed final)
    {
        (final.State, final.Message) = (ReplicaState.Orphaned, "stopped by its node, which reached no server for too long");
        return final;
    }

    /// <summary>Marks a replica that its node stopped because the next replica on the same node needs the same
    /// files.</summary>
    public static Observed AsGivenWay(this Observed final)
    {
        (final.State, final.Message) = (ReplicaState.Orphaned, "stopped by its node, because its successor there uses the same volume");
        return final;
    }

    /// <summary>Marks a sidecar that ended with the replica which it had joined. This is not its own failure, so it is
    /// replaced at once, whatever its restart policy says.</summary>
    public static Observed AsWithoutOwner(this Observed final)
    {
        (final.State, final.Message) = (ReplicaState.Orphaned, "stopped, because the service that it joins has ended");
        return final;
    }

    /// <summary>Returns the end of a container. One that a shutdown has stopped has not completed its work.</summary>
    public static ContainerExit? ExitOf(ContainerRecord? record) => record is { EndsWithMachine: true, Exit: { } exit }
        ? exit with { Error = "its machine was shut down", IsLost = true } : record?.Exit;

    /// <summary>A server that has ended with its machine has not failed, so no rollout may blame its version.</summary>
    public static Observed ExcuseLoss(this Observed final, ContainerExit? exit, ServiceSpec spec) =>
        final.State == ReplicaState.Failed && exit is { IsLost: true } && !spec.IsJob()
            ? new Observed(final) { State = ReplicaState.Orphaned } : final;

    private static (ReplicaState, string) Judge(ReplicaState state, ReplicaGoal goal, ContainerExit? exit,
        string? unhealthy)
    {
        if (goal != ReplicaGoal.Run)
            return (ReplicaState.Shutdown, "");
        if (unhealthy is not null)
            return (ReplicaState.Failed, $"unhealthy: {unhealthy}");
        if (exit is null)
            return state < ReplicaState.Starting ? (ReplicaState.Rejected, "its container is gone") : (ReplicaState.Failed, "its container is gone");
        if (exit.Error is not null)
            return (ReplicaState.Failed, exit.Error);
        if (exit.OomKilled)
            return (ReplicaState.Failed, $"out of memory (exit code {exit.ExitCode})");
        return exit.ExitCode == 0 ? (ReplicaState.Complete, "") : (ReplicaState.Failed, $"exit code {exit.ExitCode}");
    }
}
