using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Users;

/// <summary>Pauses, resumes, undoes, promotes or restarts a rollout. The API may refuse the request, for example if no
/// rollout is in progress.</summary>
internal sealed class SteerRollout(Service service, RolloutVerb verb) : UserAction
{
    /// <summary>True for <c>orc restart</c>, which promises no gap. Compose's restart stops a replica first.</summary>
    public bool IsGapless { get; init; }

    public static UserAction? Choose(SimulatedCluster cluster, ClusterState seen) =>
        cluster.Dice.Of(seen.Services.Values, s => !s.Removing) is { } service
            ? new SteerRollout(service, cluster.Dice.Of(Enum.GetValues<RolloutVerb>()))
            : null;

    /// <summary>Prefers a service whose rollout is under way.</summary>
    public static UserAction? Of(SimulatedCluster cluster, ClusterState seen, RolloutVerb verb) =>
        (cluster.Dice.Of(seen.Services.Values, s => !s.Removing && s.History.Count > 0 && s.IsUnderWay())
            ?? cluster.Dice.Of(seen.Services.Values, s => !s.Removing)) is { } service
            ? new SteerRollout(service, verb) : null;

    /// <summary>Returns requests that resume all paused rollouts and promote all canaries, so that the rollouts can
    /// finish.</summary>
    public static IEnumerable<UserAction> ResumeAndPromoteAll(ClusterState seen) =>
        from service in seen.Services.Values
        where !service.Removing && service.IsUnderWay() && (service.Rollout.Held || service.Rollout.State == RolloutState.RolloutCanary)
        select new SteerRollout(service, service.Rollout.Held ? RolloutVerb.RolloutResume : RolloutVerb.RolloutPromote);

    public override string Text => $"{verb} of {service.Id}";

    public override string Subject => $"rollout of {service.Id}";

    public override Operation? ToOperation(ClusterState state)
    {
        if (state.Services.GetValueOrDefault(service.Id) is null)
            return null;
        var confirms = verb == RolloutVerb.RolloutUndo;
        var steer = new Model.SteerRollout { ServiceId = service.Id, Verb = verb, ConfirmsRollback = confirms };
        return new Operation { SteerRollout = steer };
    }

    public override IEnumerable<Operation> Sequels(ClusterState state) => Endings.Order(
        state, service.Stack, [service.Name],
        verb == RolloutVerb.RolloutRestart && !IsGapless ? ChooseEnding(state) : null);

    // Other invariants check the result by the replicas that run at the end.
    public override bool IsDone(ClusterState state) => true;
}
