using Orchestrator.Model.Findings;
using Orchestrator.Model.Isolating;
using Orchestrator.Model.Policies;
using Orchestrator.Model.State;

namespace Orchestrator.Model.Stacks;

/// <summary>Compares the states before and after a demand.</summary>
/// <param name="policy">The name of the stack, or <see cref="StackDemands.AllStacks"/>.</param>
public sealed class DemandPlan(ClusterState before, ClusterState after, string policy)
{
    private readonly List<Service> _services =
        [.. after.Services.Values.Where(service => service.IsUnder(policy, after.FormatLevel) && !service.Removing)];

    /// <summary>The services whose settings change. Runs are left out, because they go on as they have begun.</summary>
    public IReadOnlyList<Service> Changed =>
        _services.FindAll(service => service.Run is null && !service.Spec.Equals(before.Services[service.Id].Spec));

    public IReadOnlyList<Service> Replaced => _services.FindAll(service =>
        service.SpecRevision == after.Revision || ReplicaLimits.ToReplace(after, service).Any());

    public PolicyStatus Describe() => new PolicyStatus
    {
        Policy = after.Accounts.PolicyOf(policy), Used = StackUse.Of(after, policy, withPreviews: true).Total,
        Replacing = { Replaced.Select(service => service.Id) },
        Plan = { Changed.Union(Replaced).OrderBy(service => service.Id, StringComparer.Ordinal).Select(ChangeOf) },
    };

    internal IEnumerable<ChangeFinding> ListFindings()
    {
        var notes = FindOwnLists().Concat(_services.Select(FindWeakerJob).OfType<string>())
            .Concat(Changed.SelectMany(service => IsolationFindings.Warnings(after, service)));
        var obstacles = Changed.Where(service => !service.Stopped).Select(FindObstacle).OfType<ChangeFinding>();
        return ChangeFinding.NotesOf(FindingKind.Nodes, notes).Concat(obstacles.Take(1));
    }

    // The stack's own people cannot undo a demand, so it must not begin without any chance.
    private ChangeFinding? FindObstacle(Service service)
    {
        ChangeFinding Refuse(string harm, string remedy) => new ChangeFinding(
            FindingKind.UnmetDemand, service.Name, $"service {service.Id}: with this demand, {harm}", remedy);
        var stop = $"first run `orc stack stop {service.Stack}`";
        if (IsolationFindings.FindNoNode(after, service.Stack, service.Spec) is { } reason
            && IsolationFindings.FindNoNode(before, service.Stack, before.Services[service.Id].Spec) is null)
            return Refuse(reason, $"prepare a node, or {stop}");
        return service.SpecRevision == after.Revision && IsolationFindings.FindStrandedOwner(after, service) is { } harm
            ? Refuse(harm, stop) : null;
    }

    private IEnumerable<string> FindOwnLists() =>
        from own in after.Accounts.Policies.Values
        where policy == StackDemands.AllStacks && after.Accounts.PolicyOf(policy).Demands?.Egress is not null
        where own.Stack != policy && own.Demands is { Egress: not null, Exempt: false }
        select $"stack {own.Stack} keeps its own egress list; `orc stack demand {own.Stack} --egress any` removes it";

    private DemandedChange ChangeOf(Service service) => new DemandedChange
    {
        ServiceId = service.Id, Fields = { ServiceFields.Differences(before.Services[service.Id].Spec, service.Spec) },
    };

    private string? FindWeakerJob(Service service)
    {
        var demands = after.Accounts.DemandsOn(service.Stack);
        if (!ReplicaLimits.RunsToItsEnd(after, service) || service.SpecRevision == after.Revision
            || !after.ReplicasOf(service.Id).All.Any(replica => replica.IsLive() && !demands.AreMetBy(replica.Spec)))
            return null;
        return service.Run is not null
            ? $"the run {service.Id} goes on with less isolation; `orc service rm {service.Id}` ends it"
            : $"job {service.Id} goes on with less isolation; `orc rollout restart {service.Id}` begins it anew";
    }
}
