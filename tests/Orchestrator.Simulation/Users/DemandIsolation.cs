using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Faults;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Users;

internal sealed class DemandIsolation(string stack, Isolation level, EgressList? list) : UserAction
{
    public override string Text => $"demand {level} and {list?.ToString() ?? "no list"} of {stack}";

    public override string Subject => $"demands on {stack}";

    public static UserAction Choose(SimulatedCluster cluster) => new DemandIsolation(
        cluster.Dice.Of("shop", "blog", "wiki"), cluster.Dice.Of(Isolation.None, Isolation.User),
        cluster.Dice.Chance(50) ? ChangeStory.ChooseList(cluster.Dice) : null);

    public override Operation ToOperation(ClusterState state)
    {
        var demands = new DemandsUpdate { Isolation = level, Egress = list, RemovesEgress = list is null };
        var update = new UpdatePolicyRequest { Stack = stack, Demands = demands };
        return new Operation { ChangeAccounts = new ChangeAccounts { UpdatePolicy = update } };
    }

    public override bool IsDone(ClusterState state) =>
        state.Accounts.DemandsOn(stack).Equals(new Demands { Isolation = level, Egress = list });
}
