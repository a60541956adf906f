using System.Collections.Concurrent;
using System.Net;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Checks;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;

namespace Orchestrator.Control.Stacks;

/// <summary>Takes back each <see cref="FailedRelease"/>. It passes the checks of a person's rollback, and accepts no
/// risk for data.</summary>
internal sealed class ReleaseRollbacks(LeaderWork work, StackCalls stacks)
{
    private const long MaxRetryMs = 900_000;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100), RetryPause = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, Obstacle> _obstacles = new(StringComparer.Ordinal);

    /// <summary>Returns the applies that are left half rolled back.</summary>
    public IEnumerable<Finding> Findings =>
        from each in _obstacles
        let failed = each.Value.Release.Failed
        select new Finding
        {
            Subject = "release", Stack = each.Key, About = each.Key,
            Problem = $"apply {failed.Number} of stack {each.Key} has failed, and cannot be rolled back as a whole: "
                + each.Value.Text,
            Remedy = "apply a corrected file, or decide about the rollback",
        };

    public async Task RunAsync(CancellationToken stop)
    {
        // A node that does not answer counts as having data.
        await work.Sessions.Returned.WaitAsync(stop);
        while (true)
        {
            var state = work.Store.State;
            var releases = state.Stacks.Keys
                .Select(name => FailedRelease.Find(state, name, ReturnObstacles.FindHeldFailure))
                .OfType<FailedRelease>().ToList();
            foreach (var gone in _obstacles.Keys.Except(releases.Select(release => release.Failed.Stack)))
                _obstacles.TryRemove(gone, out _);
            await Task.WhenAll(releases.Where(IsDue).Select(release => RollBackAsync(state, release, stop)));
            await Task.Delay(Pause + TimeSpan.FromMilliseconds(state.Services.Count / 10), work.Clock, stop);
            if (releases.Count == 0)
                await work.Store.WaitForRevisionAfterAsync(state.Revision, stop);
        }
    }

    // A node may answer the next time. But nobody expects a rollback when its obstacle ends after days.
    private bool IsDue(FailedRelease release) => !release.AwaitsJob
        && (_obstacles.GetValueOrDefault(release.Failed.Stack) is not { } known
            || known.Release.Failed.Revision != release.Failed.Revision
            || (work.Clock.GetElapsedTime(known.At) >= RetryPause
                && work.Clock.GetUtcNow().ToUnixTimeMilliseconds() - release.SinceMs < MaxRetryMs));

    private async Task RollBackAsync(ClusterState state, FailedRelease release, CancellationToken stop)
    {
        var (name, caller) = (release.Failed.Stack, CreateCaller(release));
        // The failed version must not stay because one directory cannot take its edits back.
        var consent = new Consent([FindingKind.StuckEdit.Name])
        {
            Command = $"orc rollback {name}/ --to {release.Target.Number}",
        };
        try
        {
            var stack = stacks.ResolveReturn(state, release.Target, release.Plan, caller) with
            {
                Consent = consent,
                ExpectedEdit = StackEdits.RevisionOf(state, name),
            };
            await stacks.CommitAsync(stack, "", caller, stop);
            work.Logger.LogWarning("stack {Stack} was rolled back to apply {Apply}", name, release.Target.Number);
        }
        catch (RpcException e) when (!stop.IsCancellationRequested)
        {
            if (StackEdits.RevisionOf(work.Store.State, name) != StackEdits.RevisionOf(state, name))
                return;
            var text = new ForeignNames(state, Rights.OfDeployer(name)).Hide(e.Status.Detail);
            _obstacles[name] = new Obstacle(release, $"{new PrivateText(text)}", work.Clock.GetTimestamp());
        }
    }

    private Caller CreateCaller(FailedRelease release)
    {
        var (failed, isConfined) = (release.Failed, release.IsConfined);
        var record = new AuditRecord
        {
            AtMs = work.Clock.GetUtcNow().ToUnixTimeMilliseconds(), User = FailedRelease.User, Stack = failed.Stack,
            Method = "Api/RevertStack", Action = $"roll back stack {failed.Stack}",
        };
        return new Caller(null, "", false, new IPEndPoint(IPAddress.None, 0))
        {
            Name = FailedRelease.User, Stack = failed.Stack,
            Rights = isConfined ? Rights.OfDeployer(failed.Stack) : Rights.All,
            Actor = new Actor(Actors.Leader) { Name = FailedRelease.User, Confined = isConfined, Call = record },
        };
    }

    private sealed record Obstacle(FailedRelease Release, string Text, long At);
}
