using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Stacks;

namespace Orchestrator.Control.Stacks;

/// <summary>Lists what hangs on the name of a stack, and ends such a name.</summary>
internal sealed class StackNames(ReplicatedStore store, Proposals proposals, VolumeList volumes)
{
    public async Task<Belongings> ListAsync(ListBelongingsRequest request, Caller caller, CancellationToken stop)
    {
        await store.ReadBarrierAsync(stop);
        var all = new StackBelongings(store.State, request.Stack).All;
        return new Belongings { Items = { caller.Rights.OwnsCluster ? all : BelongingText.ForOthers(all) } };
    }

    /// <summary>The rights end before the volumes go, so nobody has lost data if the change is refused.</summary>
    public async Task<Belongings> EndAsync(EndStackName request, Caller caller, CancellationToken stop)
    {
        if (AccountRules.StackError(request.Stack) is { } error)
            throw Refusals.Invalid(error);
        await store.ReadBarrierAsync(stop);
        var (state, name) = (store.State, request.Stack);
        var own = new StackBelongings(state, name);
        if (own.All.Count == 0 && !state.Audit.Records.Any(record => record.Stack == name))
            throw Refusals.NotFound($"stack {name}: nothing has this name");
        if (NameEnd.FindObstacle(state, name) is { } obstacle)
            throw Refusals.Precondition(obstacle);
        var end = new Operation { EndStackName = new EndStackName { Stack = name } };
        await proposals.CommitAsync(caller.Actor, stop, end);
        foreach (var volume in own.Volumes)
            await RemoveAsync(volume, caller, stop);
        return new Belongings { Items = { own.All } };
    }

    // The snapshots of a volume go only with a copy that is in use, so that one comes last. The end of the name has
    // ended their protection, and a volume that stayed would go to the next stack.
    private async Task RemoveAsync(Volume volume, Caller caller, CancellationToken stop)
    {
        foreach (var copy in volume.Copies.OrderBy(copy => !copy.LeftBehind))
        {
            var request = new RemoveClusterVolumeRequest
            {
                Name = volume.Name, Node = copy.NodeId, Accept = { FindingKind.ProtectedVolume.Name },
            };
            await volumes.RemoveAsync(request, caller, stop);
        }
    }
}
