using Microsoft.Extensions.Logging;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Relaying;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.Previews;
using Orchestrator.Model.Rehearsals;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Previews;

/// <summary>The methods for previews, and the loops that end them.</summary>
internal static class PreviewMethods
{
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    public static void Bind(MethodBinder api, ServerParts parts)
    {
        api.Unary<ListPreviewsRequest, ListPreviewsResponse>(
            "Api/ListPreviews", (request, caller, stop) => ListAsync(parts, request, caller, stop));
        api.Unary<GetPreviewLoginRequest, PreviewLogin>(
            "Api/GetPreviewLogin", (request, caller, stop) => GetLoginAsync(parts, request.Stack, caller, stop));
    }

    public static void Lead(LeaderWork work, Leader leader)
    {
        work.AddLoop("expiry of previews", stop => ExpireAsync(work, stop));
        work.AddLoop("removal of previews", new PreviewRemoval(work, new NodeRelay(work.Store, leader)).RunAsync);
    }

    private static async Task<ListPreviewsResponse> ListAsync(
        ServerParts parts, ListPreviewsRequest request, Caller caller, CancellationToken stop)
    {
        await parts.Store.ReadBarrierAsync(stop);
        var seen = PreviewStatuses.Of(parts.Store.State).Where(preview => caller.Rights.Has(Right.View, preview.Stack));
        return new ListPreviewsResponse
        {
            Previews = { seen.Where(preview => request.Parent.Length == 0 || preview.Parent == request.Parent) },
        };
    }

    private static async Task<PreviewLogin> GetLoginAsync(
        ServerParts parts, string stack, Caller caller, CancellationToken stop)
    {
        await parts.Store.ReadBarrierAsync(stop);
        var state = parts.Store.State;
        if (state.Stacks.GetValueOrDefault(stack) is not { Preview: not null } preview)
            throw Refusals.NotFound($"there is no preview {stack}; `orc preview ls` lists them");
        var needed = RehearsalRights.Needed(state, PreviewRules.RightForPassword(preview), stack);
        caller.Need(needed.Right, needed.Stack);
        return new PreviewSecrets(state, stack, isTrusted: false, parts.Key).FindLogin()
            ?? throw Refusals.Precondition($"preview {stack} has no routes, and so no password");
    }

    private static async Task ExpireAsync(LeaderWork work, CancellationToken stop)
    {
        while (true)
        {
            await Tick.NextAsync(s_pause, work.Clock, stop);
            if (work.Store.State is var state && !state.Stacks.Values.Any(HasPreviewWork))
                await work.Store.WaitForRevisionAfterAsync(state.Revision, stop);
            var nowMs = work.Clock.GetUtcNow().ToUnixTimeMilliseconds();
            foreach (var stack in work.Store.State.Stacks.Values.Where(stack => stack.Preview?.EndsMs <= nowMs))
                await work.Proposals.ProposeAsync(
                    [new Operation { ExpirePreview = new ExpirePreview { Stack = stack.Name } }], stop);
            if (work.Store.State.Stacks.Values.Any(stack => stack.PreviewData?.Volumes.Count > 0))
                await DisplaceAsync(work, stop);
            await StopOnLowDisksAsync(work, stop);
        }
    }

    private static bool HasPreviewWork(Stack stack) => stack.Preview is not null || stack.PreviewData is not null;

    private static async Task StopOnLowDisksAsync(LeaderWork work, CancellationToken stop)
    {
        foreach (var nodeId in work.Sessions.Machines.NodesWithLowDisks())
            foreach (var change in PreviewRoom.FindStops(work.Store.State, nodeId))
            {
                work.Logger.LogWarning("preview {Stack} is stopped: {Reason}", change.Name, change.Reason);
                await work.Proposals.ProposeAsync([new Operation { SwitchStack = change }], stop);
            }
    }

    private static async Task DisplaceAsync(LeaderWork work, CancellationToken stop)
    {
        foreach (var (nodeId, report) in work.Sessions.Standbys().Reports)
            foreach (var stack in PreviewGates.FindDisplaced(work.Store.State, nodeId, report))
            {
                work.Logger.LogWarning("preview {Stack} is removed, because production needs its pool's room", stack);
                await work.Proposals.ProposeAsync(
                    [new Operation { RemoveStack = new RemoveStack { Name = stack } }], stop);
            }
    }
}
