using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Simulation.Running;
using Orchestrator.Simulation.Servers;
using Orchestrator.Simulation.Users;

namespace Orchestrator.Simulation.Invariants;

/// <summary>A user's request is in the state from its revision on, exactly once, and is never lost after its
/// acknowledgement. Only users and automatic rollbacks change specs.</summary>
internal sealed class Specs(SimulatedCluster cluster) : Invariant(cluster)
{
    private readonly Dictionary<string, UserRequest> _asked = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ChangeResult> _results = new(StringComparer.Ordinal);
    private readonly List<UserAction> _newest = [];

    public override void Asked(UserRequest request) => _asked[request.Id] = request;

    public override void Applied(ClusterState before, LogEntry entry)
    {
        var requestId = entry.Change.RequestId;
        var request = _asked.GetValueOrDefault(requestId);
        if (request is null || _results.ContainsKey(requestId) || entry.Result.Refusal is not null)
            CheckUntouched(before, entry);
        if (request is not null)
            CheckRequest(request, entry);
    }

    public override void Acknowledged(UserRequest request, ChangeResult result)
    {
        var entry = Cluster.Log.Entries[(int)result.Revision - 1];
        if (entry.Change.RequestId != request.Id || !entry.Result.Equals(result))
            throw Violation($"{request.Id} was acknowledged with revision {result.Revision}, which is another change");
    }

    public override IEnumerable<string> Unsettled() =>
        _newest.Where(a => !a.IsDone(Cluster.Log.Newest)).Select(a => $"'{a.Text}' was committed and is not seen");

    private void CheckRolledBack(Service before, Service now)
    {
        var good = before.History.LastOrDefault(v => v.Good && !v.Undone);
        var isUpdate = before.UpdateRecord?.Updates.LastOrDefault()?.Digest == before.Spec.Container.ImageDigest;
        if ((before.Spec.Update?.FailureAction != FailureAction.Rollback && !isUpdate) || good is null
            || now.SpecRevision != good.SpecRevision
            || !now.Spec.Equals(new ServiceSpec(good.Spec) { Replicas = now.Spec.Replicas })
            || (good.Spec is { Job: null, Mode: ServiceMode.Replicated } && before.Spec.Job is null
                && before.Spec.Mode == good.Spec.Mode
                && now.Spec.Replicas != before.Spec.Replicas))
            throw Violation($"{before.Id} was rolled back from {before.SpecRevision} to {now.SpecRevision}, which it should not have been");
    }

    /// <summary>Returns whether the service is restarted because the update of a service that it depends on is
    /// complete.</summary>
    private static bool Follows(Service service, LogEntry entry) => service.Spec.DependsOn.Where(d => d.Restart).Select(d => $"{service.Stack}/{d.Service}").Any(needed =>
        entry.Change.Operations.Any(o => o.SetRollout is { State: RolloutState.RolloutComplete, RollsBack: false } set && set.ServiceId == needed));

    private void CheckRequest(UserRequest request, LogEntry entry)
    {
        if (_results.TryGetValue(request.Id, out var first))
        {
            if (!first.Equals(entry.Result))
                throw Violation($"{request.Id} was answered {first}, and the second time {entry.Result}");
            return;
        }
        _results[request.Id] = entry.Result;
        if (entry.Result.Refusal is not null)
            return;
        if (!request.Action.IsDone(entry.State))
            throw Violation($"{request.Id} '{request.Action.Text}' was applied in revision {entry.Revision} and is not seen there");
        _newest.RemoveAll(request.Action.Replaces);
        _newest.Add(request.Action);
    }

    // An automatic rollback is noted as the last edit of its stack, so that an outdated plan is refused.
    private static bool AreUntouched(ClusterState before, LogEntry entry)
    {
        var rolledBack = entry.Change.Operations.Where(o => o.SetRollout is { RollsBack: true })
            .Select(o => before.Services.GetValueOrDefault(o.SetRollout.ServiceId)?.Stack).ToHashSet();
        Stack Asked(Stack stack) => rolledBack.Contains(stack.Name) ? new Stack(stack) { LastEdit = null } : stack;
        return before.Stacks.Values.Select(Asked).SequenceEqual(entry.State.Stacks.Values.Select(Asked));
    }

    private void CheckUntouched(ClusterState before, LogEntry entry)
    {
        var after = entry.State;
        if (!ReferenceEquals(before.Stacks, after.Stacks) && !AreUntouched(before, entry))
            throw Violation($"revision {after.Revision} changed stacks though nobody asked for it");
        if (ReferenceEquals(before.Services, after.Services))
            return;
        foreach (var service in before.Services.Values)
        {
            var now = after.Services.GetValueOrDefault(service.Id);
            if (now is not null && entry.Change.Operations.Any(o => o.SetRollout is { RollsBack: true } back && back.ServiceId == service.Id))
            {
                CheckRolledBack(service, now);
                continue;
            }
            if (now is null
                ? !service.Removing && !service.IsEndedRun() && !entry.Change.Operations.Any(o => o.FinishRun?.RunId == service.Id)
                : !now.Spec.Equals(service.Spec) || (now.SpecRevision != service.SpecRevision && !Follows(service, entry)) || now.Removing != service.Removing)
                throw Violation($"revision {after.Revision} changed service {service.Id} though nobody asked for it");
        }
    }
}
