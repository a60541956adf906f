using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Model;
using Orchestrator.Model.Sources;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Sources;

/// <summary>Lists and steers sources and their runs.</summary>
internal sealed class SourceCalls(ServerParts parts, SourceLookup lookup)
{
    private const int CommitLeast = 7, CommitMost = 64;
    private static readonly TimeSpan s_logPause = TimeSpan.FromMilliseconds(100);

    public async Task<ListSourcesResponse> ListAsync(ListSourcesRequest request, Caller caller, CancellationToken stop)
    {
        var memory = await lookup.FindMemoryAsync(stop);
        await parts.Store.ReadBarrierAsync(stop);
        var sources = request.Name.Length > 0 ? [await lookup.FindAsync(request.Name, caller, stop)]
            : lookup.State.Sources.Values.Where(source => lookup.AccessTo(source, caller).Sees);
        return new ListSourcesResponse { Sources = { sources.Select(each => lookup.Describe(each, caller, memory)) } };
    }

    public async Task<Nothing> RemoveAsync(RemoveSourceRequest request, Caller caller, CancellationToken stop)
    {
        var source = await lookup.FindAsync(request.Name, caller, Right.Own, stop);
        if (source.UsesSops && !request.Force)
            throw Refusals.Precondition($"files in the repository are encrypted for source {source.Name}, and its key "
                + "would be deleted; make sure that another key opens them, and add --force");
        await lookup.CommitAsync(source.Name, new ChangeSource { Remove = new Nothing() }, caller, stop);
        _ = (await lookup.FindMemoryAsync(stop)).SignalOf(source.Id).Ask(rereads: false);
        return new Nothing();
    }

    public async Task<Nothing> PauseAsync(PauseSourceRequest request, Caller caller, CancellationToken stop)
    {
        var source = await lookup.FindAsync(request.Name, caller, Right.Operate, stop);
        await lookup.CommitAsync(source.Name, new ChangeSource { Pause = request.Paused }, caller, stop);
        (await lookup.FindMemoryAsync(stop)).PollSoon(source.Name);
        return new Nothing();
    }

    public async Task<SourceStatus> SyncAsync(SyncSourceRequest request, Caller caller, CancellationToken stop)
    {
        var accepts = request.Accept.Length > 0;
        var source = await lookup.FindAsync(request.Name, caller, accepts ? Right.Deploy : Right.Operate, stop);
        if (source.Paused)
            throw Refusals.Precondition($"source {source.Name} is paused; `orc git resume {source.Name}` ends that");
        if (accepts && (request.Accept.Length is < CommitLeast or > CommitMost
            || !request.Accept.All(char.IsAsciiHexDigitLower)))
            throw Refusals.Invalid(
                $"accept is '{GitRuns.Clean(request.Accept, 100)}'; "
                + $"it must be {CommitLeast} or more digits of a commit");
        if (accepts)
            await lookup.CommitAsync(source.Name, new ChangeSource { Accept = request.Accept }, caller, stop);
        var work = await parts.Leader.CurrentAsync(stop);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(stop, work.Lost);
        await work.Get<SourceWork>().SignalOf(source.Id).Ask(rereads: true).WaitAsync(both.Token);
        both.Token.ThrowIfCancellationRequested();
        return lookup.Describe(source, caller, work.Get<SourceWork>());
    }

    public async Task<SourceRunName> DeployAsync(DeployFromSourceRequest request, Caller caller, CancellationToken stop)
    {
        await parts.Store.ReadBarrierAsync(stop);
        var root = PreviewNames.RootOf(request.Stack);
        var source = lookup.State.Sources.Values.FirstOrDefault(each => each.FindStack(root)?.Owned == true)
            ?? throw Refusals.NotFound($"stack {request.Stack} follows no source; `orc git ls` lists them");
        var run = new GitRun
        {
            Stack = request.Stack, AskedBy = caller.Name, IsRepair = request.Repairs, IsForced = request.Force,
            Accepted = { request.Accept },
        };
        await lookup.CommitAsync(source.Name, new ChangeSource { Queue = run }, caller, stop);
        var number = lookup.State.Sources.GetValueOrDefault(source.Name)?.LastRunOf(request.Stack)?.Number ?? 0;
        return new SourceRunName { Source = source.Name, Run = number };
    }

    public async Task<Nothing> ApproveAsync(SourceRunName request, Caller caller, CancellationToken stop)
    {
        var source = await lookup.FindAsync(request.Source, caller, stop);
        var run = FindRun(source, request.Run, caller);
        caller.Need(Right.Deploy, run.Stack);
        caller.Actor.Call?.Stack = run.Stack;
        caller.Actor.Call?.Origin = new GitOrigin { Source = source.Name, Run = run.Number, Commit = run.Commit };
        var approval = new GitRun { Number = run.Number, ApprovedBy = caller.Name };
        await lookup.CommitAsync(source.Name, new ChangeSource { Approve = approval }, caller, stop);
        return new Nothing();
    }

    public async Task ReadLogAsync(
        ReadRunLogRequest request, IServerStreamWriter<RunLogPart> answers, Caller caller, CancellationToken stop)
    {
        var (id, work) = ((await lookup.FindAsync(request.Source, caller, stop)).Id,
            await parts.Leader.CurrentAsync(stop));
        using var both = CancellationTokenSource.CreateLinkedTokenSource(stop, work.Lost);
        for (var read = 0L; ; await Task.Delay(s_logPause, parts.Time, both.Token))
        {
            var live = work.Get<SourceWork>().Logs.GetValueOrDefault((id, request.Run));
            if (lookup.State.Sources.GetValueOrDefault(request.Source) is not { } source || source.Id != id)
                throw Refusals.NotFound($"source {request.Source} was removed");
            var run = FindRun(source, request.Run, caller);
            var (text, lines) = (live ?? new RunLog(run.Log)).ReadAfter(read);
            if (text.Length > 0 && lookup.AccessTo(source, caller).ReadsLog(run))
                await answers.WriteAsync(new RunLogPart { Text = text }, both.Token);
            read = Math.Max(read, lines);
            if (request.Follow && !run.HasEnded() && run.State != GitRunState.AwaitsApproval && !IsHeldUp(source, run))
                continue;
            await WriteEndAsync(source, run, answers, caller, both.Token);
            return;
        }
    }

    private static bool IsHeldUp(GitSource source, GitRun run) =>
        run.State == GitRunState.Queued
        && (source.Paused || source.Problem is not null || (run.Message.Length > 0 && run.Attempts != 1));

    private async Task WriteEndAsync(
        GitSource source, GitRun run, IServerStreamWriter<RunLogPart> answers, Caller caller, CancellationToken stop)
    {
        if (!lookup.AccessTo(source, caller).ReadsLog(run))
            await answers.WriteAsync(new RunLogPart { Text = $"the log needs the right logs on stack {run.Stack}\n" },
                stop);
        await answers.WriteAsync(new RunLogPart { Run = SourceAccess.Show(run) }, stop);
    }

    private GitRun FindRun(GitSource source, int number, Caller caller) =>
        source.FindRun(number) is { } run && lookup.AccessTo(source, caller).SeesRun(run) ? run
            : throw Refusals.NotFound(
                $"source {source.Name} has no run {number}; `orc git runs {source.Name}` lists those that are kept");
}
