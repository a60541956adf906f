using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Users;

/// <summary>Stops or starts a stack.</summary>
internal sealed class SwitchStack(string stack, bool stops) : UserAction
{
    public override string Text => $"{(stops ? "stop" : "start")} {stack}";

    public override string Subject => $"switch of {stack}";

    public static UserAction? Choose(SimulatedCluster cluster, ClusterState seen) =>
        cluster.Dice.Of(seen.Stacks.Keys, _ => true) is { } name ? new SwitchStack(name, !IsStopped(seen, name)) : null;

    public static IEnumerable<UserAction> StartAll(ClusterState seen) =>
        seen.Stacks.Keys.Where(name => IsStopped(seen, name)).Select(name => new SwitchStack(name, stops: false));

    public override Operation ToOperation(ClusterState state) =>
        new Operation { SwitchStack = new Model.SwitchStack { Name = stack, Stopped = stops } };

    public override IEnumerable<Operation> Sequels(ClusterState state) =>
        Endings.Order(state, stack, [], stops ? ChooseEnding(state) : null);

    // A later apply starts the stack, too.
    public override bool IsDone(ClusterState state) => stops || !IsStopped(state, stack);

    private static bool IsStopped(ClusterState state, string name) =>
        state.Services.Values.Any(service => service.Stack == name && service is { Stopped: true, Removing: false });
}
