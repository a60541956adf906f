using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Specs;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Faults;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Users;

internal sealed class ApplyStack(StackSpec spec) : UserAction
{
    public static UserAction? Choose(SimulatedCluster cluster, ClusterState seen) =>
        Choose(cluster, SpecChoice.Stack(cluster.Dice, cluster.Dice.Of("shop", "blog")));

    public override string Text => $"apply {spec.Name}: {string.Join(", ", spec.Services.Select(SpecChoice.Describe))}";

    public override string Subject => $"stack {spec.Name}";

    public override Operation? ToOperation(ClusterState state) => new()
    {
        PutStack = new PutStack
        {
            Spec = spec, ExpectedRevision = state.Stacks.GetValueOrDefault(spec.Name)?.Revision ?? 0,
            Secrets = { Contents(state) }, AppliedBy = spec.Name == ReleaseStory.Stack ? "ann" : "",
            RollbackRights = spec.Name == ReleaseStory.Stack ? RollbackRights.Owner : RollbackRights.None,
        },
    };

    public override bool IsDone(ClusterState state) =>
        state.Stacks.GetValueOrDefault(spec.Name) is { } stack && Written(stack.Spec).Equals(Written(spec))
        && spec.Services.All(s => state.Services.GetValueOrDefault($"{spec.Name}/{s.Name}") is { Removing: false } service && IsAsAsked(service, s))
        && state.Services.Values.Count(s => s.Stack == spec.Name && s is { Removing: false, Run: null }) == spec.Services.Count;

    private static ApplyStack Choose(SimulatedCluster cluster, StackSpec stack) => new ApplyStack(
        ChangeStory.WithPolicies(cluster, SleepStory.WithSleep(cluster, stack)));

    // Contents that the leader already has are not sent again.
    private IEnumerable<Secret> Contents(ClusterState state) => spec.Services.SelectMany(s => s.Container.Secrets).DistinctBy(m => m.Version)
        .Where(m => !state.Secrets.ContainsKey(m.Version)).Select(m => new Secret { Version = m.Version, Stack = spec.Name, Name = m.Source });

    // The new version may have been rolled back already, but then it is in the history.
    private static bool IsAsAsked(Service service, ServiceSpec asked) =>
        service.History.Select(v => v.Spec).Append(service.Spec).Any(kept => Written(kept).Equals(Written(asked)));

    // Demands and updates of digests come from other requests, which have their own checks.
    private static ServiceSpec Written(ServiceSpec service) => service.WithoutDemands().WithDigest("", []);

    private static StackSpec Written(StackSpec stack)
    {
        var written = stack.Clone();
        written.Services.Clear();
        written.Services.Add(stack.Services.Select(Written));
        return written;
    }
}
