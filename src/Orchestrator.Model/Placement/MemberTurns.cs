using Orchestrator.Model.State;

namespace Orchestrator.Model.Placement;

/// <summary>Lets the members of a replicated system stop one at a time, and never the one that makes the majority.
/// </summary>
/// <param name="leaving">The ids of the replicas that are being stopped, although the state does not say so yet.
/// </param>
internal sealed class MemberTurns(ClusterState state, IReadOnlySet<string> leaving)
{
    private readonly Dictionary<string, List<MemberGroup>> _systems = new(StringComparer.Ordinal);
    private readonly HashSet<string> _begun = new(StringComparer.Ordinal);

    /// <summary>Returns the reason why the member must go on serving, or null if it may stop.</summary>
    public string? FindWait(Service service, Replica replica)
    {
        if (!replica.IsHealthy() || service.Spec.Update is { HasParallelism: true, Parallelism: 0 }
            || FindSystem(service) is not { } system)
            return null;
        var others = system.Slots.Where(each => (each.Spec.Name, each.Slot) != (service.Name, replica.Slot))
            .Select(each => (Service: state.Services[ServiceIds.Of(service.Stack, each.Spec.Name)], each.Slot))
            .ToList();
        var absent = others.FindAll(each => !system.Serving.Exists(
            serving => (serving.ServiceId, serving.Slot) == (each.Service.Id, each.Slot) && Stays(serving)));
        var awaited = others.Where(each => IsChanging(each.Service, each.Slot, service))
            .Concat(replica.IsServing() && system.Members.Count - absent.Count == system.Needed ? absent : []);
        return awaited.Select(each => $"{system.NameOf(each.Service.Name, each.Slot)} must serve first, because it "
            + "seems to keep a copy of the same data").FirstOrDefault();
    }

    /// <summary>Notes an update whose first step the state does not have yet.</summary>
    public void Begin(Service service) => _begun.Add(service.Id);

    private MemberGroup? FindSystem(Service service)
    {
        if (!Members.MayBeMember(service.Spec))
            return null;
        if (!_systems.TryGetValue(service.Stack, out var systems))
        {
            var established = state.Services.Values.Where(each => each.Stack == service.Stack && !IsJoining(each));
            _systems[service.Stack] = systems = [.. MemberGroup.Among(state, established)];
        }
        return systems.Find(system => system.Members.Services.Any(spec => spec.Name == service.Name));
    }

    // A new member may get ready only after the others have learned its name from their update.
    private bool IsJoining(Service service) => service.History.Count == 0 && service.IsUnderWay()
        && !state.ReplicasOf(service.Id).All
            .Any(replica => replica.IsServing() || replica.State() == ReplicaState.Shutdown);

    private bool Stays(Replica replica) =>
        replica.Desired == DesiredState.DesiredRunning && !leaving.Contains(replica.Id);

    // The rollout of one service orders its own slots.
    private bool IsChanging(Service other, int slot, Service asking)
    {
        var live = state.ReplicasOf(other.Id).Slot(slot).All.Where(replica => replica.IsLive()).ToList();
        if (live.Exists(replica => !state.Nodes.GetValueOrDefault(replica.NodeId).Answers() && replica.IsPlaced()))
            return false;
        var isUpdating = other.Id != asking.Id && other.IsUnderWay() && (_begun.Contains(other.Id)
            || live.Exists(replica => replica.SpecRevision == other.SpecRevision && !replica.HasNoPlace()));
        return isUpdating || live.Exists(replica => replica.IsPlaced()
            && (!Stays(replica) || (replica.FailuresInRow == 0 && !replica.IsHealthy())));
    }
}
