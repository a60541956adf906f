using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Rehearsals;
using Orchestrator.Model;
using Orchestrator.Model.Backups;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Updates;

/// <summary>Prepares the update of an image: it rehearses that if the service asks for it, and saves the stack.
/// </summary>
internal sealed class GuardedUpdate(LeaderWork work, ClusterState state, Operation update)
{
    /// <summary>The sentences that tell a user what was done.</summary>
    public List<string> Steps { get; } = [];

    /// <summary>Set if the update must not happen because of its rehearsal.</summary>
    public RehearsalResult? Failure { get; private set; }

    private Service Service => state.Services[update.UpdateImage.ServiceId];

    /// <summary>Returns the operations of the update.</summary>
    /// <exception cref="RpcException">The rehearsal has not passed, or the data cannot be saved.</exception>
    public async Task<List<Operation>> PrepareAsync(CancellationToken stop)
    {
        var (stack, details) = (Service.Stack, update.UpdateImage);
        var release = PresentStacks.WithVersions(work.Settings.Proposals.Simulate(state, update), stack);
        if (Service.Spec.AutoUpdate is { Rehearse: true })
            await RehearseAsync(release, stop);
        var isSaved = Service.Spec.AutoUpdate is not null || Service.Spec.HasStandby()
            || SavePlan.FindConversion(state, release) is not null;
        if (!isSaved || await SaveAsync(stack, stop) is not { } save)
            return [update];
        Steps.Add(StackSaver.Describe(stack, save));
        var notes = StackSaver.NoteOf(state, stack, save).ToList();
        details.Snapshots.Add(DataSaves.SnapshotsIn(save.Volumes));
        foreach (var part in details.Together.Append(details))
            part.IsSaved = notes.Count > 0;
        return [update, .. notes];
    }

    private async Task RehearseAsync(StackSpec release, CancellationToken stop)
    {
        var (result, steps) = await new ReleaseRehearsal(work, release).RunAsync(stop);
        Failure = result.HasPassed ? null : result;
        Steps.AddRange(result.HasPassed ? steps : throw Refusals.Precondition(ReleaseRehearsal.Describe(result)));
    }

    private async Task<DataSave?> SaveAsync(string stack, CancellationToken stop)
    {
        try
        {
            return await new StackSaver(work, stack).SaveAsync(stop);
        }
        catch (RpcException e) when (!stop.IsCancellationRequested)
        {
            throw Refusals.Precondition($"its stack cannot be saved first: {e.Status.Detail}; make room, schedule "
                + "backups, or leave a volume out with `x-orc-backup: false`");
        }
    }
}
