using Orchestrator.Model.State;
using Orchestrator.Model.Volumes;

namespace Orchestrator.Model.Placement;

/// <summary>The members of a replicated system, with their replicas in one state.</summary>
internal sealed record MemberGroup(ClusterState State, string Stack, Members Members)
{
    /// <summary>The service under which a finding about the whole system is recorded.</summary>
    public string First => Members.Services[0].Name;

    public IEnumerable<(ServiceSpec Spec, int Slot)> Slots =>
        Members.Services.SelectMany(spec => Enumerable.Range(1, spec.Replicas).Select(slot => (spec, slot)));

    public List<Replica> Serving => field ??=
    [
        .. Slots.Select(each => State.ReplicasOf(ServiceIds.Of(Stack, each.Spec.Name)).Slot(each.Slot).All
            .FirstOrDefault(replica => replica.IsServing()
                && State.Nodes.GetValueOrDefault(replica.NodeId)?.Status != NodeStatus.NodeDown)).OfType<Replica>(),
    ];

    /// <summary>Two members are a primary and its replica, of which one is enough.</summary>
    public int Needed => Members.Count == 2 ? 1 : Members.Majority;

    public static IEnumerable<MemberGroup> In(ClusterState state) => Among(state, state.Services.Values);

    public static IEnumerable<MemberGroup> Among(ClusterState state, IEnumerable<Service> services) =>
        from service in services
        where service is { Removing: false, Stopped: false, Run: null } && Members.MayBeMember(service.Spec)
        group service.Spec by service.Stack into stack
        from members in Members.In(stack)
        select new MemberGroup(state, stack.Key, members);

    /// <summary>Returns the nodes that have the present files of a slot.</summary>
    public IEnumerable<string> FindHomes(ServiceSpec spec, int slot) =>
        from name in VolumeNames.Local(Stack, spec, slot)
        let copy = State.Volumes.GetValueOrDefault(name)?.Of(ServiceIds.Of(Stack, spec.Name), slot)
        where copy is { Filled: true, LeftBehind: false } && copy.IsOnlyHere()
        select copy.NodeId;

    public string NameOf(string service, int slot) =>
        Members.Services.Count > 1 ? service : FormattableString.Invariant($"{service}.{slot}");
}
