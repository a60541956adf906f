using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Updates;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Users;

/// <summary>Gives a service and its peers a new digest of their image, as `orc image update` does.</summary>
internal sealed class UpdateDigest(string serviceId, int number) : UserAction
{
    public override string Text => $"update the image of {serviceId} to digest {number}";

    public override string Subject => $"stack {ServiceIds.StackOf(serviceId)}";

    public static UserAction? Choose(SimulatedCluster cluster, ClusterState seen) =>
        cluster.Dice.Of(seen.Services.Values, service => service is { Removing: false, Run: null }) is { } chosen
            ? new UpdateDigest(chosen.Id, cluster.Dice.Between(1, 1000)) : null;

    public override Operation? ToOperation(ClusterState state)
    {
        if (state.Services.GetValueOrDefault(serviceId) is not { Removing: false } service)
            return null;
        var next = new NewImage($"{service.Spec.Container.Image}#{number}", [], [], IsSame: false);
        var members = UpdateGroups.PeersOf(state, service, isAutomatic: false).Prepend(service);
        return UpdateGroups.Join([.. members.Select(member => next.Update(state, member, new Model.UpdateImage()))]);
    }

    // `TrueVerdicts` checks the result by the digests that run.
    public override bool IsDone(ClusterState state) => true;
}
