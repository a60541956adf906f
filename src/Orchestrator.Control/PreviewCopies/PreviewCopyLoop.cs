using Orchestrator.Control.Leading;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.PreviewCopies;
using Orchestrator.Model.State;

namespace Orchestrator.Control.PreviewCopies;

/// <summary>Runs a copy for each preview that waits for its data, and opens those whose data is clean.</summary>
internal sealed class PreviewCopyLoop(LeaderWork work)
{
    private readonly Dictionary<(string Stack, ulong Revision), CancellationTokenSource> _wanted = [];
    private readonly List<Task> _copies = [];

    public static void Lead(LeaderWork work) => work.AddLoop("data of previews", new PreviewCopyLoop(work).RunAsync);

    private async Task RunAsync(CancellationToken cancellation)
    {
        await work.Sessions.Returned.WaitAsync(cancellation);
        try
        {
            for (var state = work.Store.State; ;)
            {
                await FollowAsync(state, cancellation);
                state = await work.Store.WaitForRevisionAfterAsync(state.Revision, cancellation);
            }
        }
        finally
        {
            await EndAsync([.. _wanted.Keys]);
            await Task.WhenAll(_copies).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task FollowAsync(ClusterState state, CancellationToken cancellation)
    {
        var waiting = state.Stacks.Values.Where(stack => PreviewGates.NeedsCopy(state, stack))
            .Select(stack => (Stack: stack.Name, Revision: stack.PreviewData.MadeRevision)).ToList();
        await EndAsync([.. _wanted.Keys.Except(waiting)]);
        _copies.RemoveAll(copy => copy.IsCompleted);
        foreach (var key in waiting.Where(key => !_wanted.ContainsKey(key)))
        {
            var stop = (_wanted[key] = new CancellationTokenSource()).Token;
            var copy = new BackgroundLoop("copy of data", new PreviewCopy(work, key.Stack, key.Revision).RunAsync)
            {
                Subject = $"preview {key.Stack}",
            };
            _copies.Add(Task.Run(() => work.Supervisor.KeepRunningAsync(copy, stop), stop));
        }
        foreach (var stack in state.Stacks.Values.Where(stack => PreviewGates.IsCleaned(state, stack)))
        {
            var note = new NotePreviewData
            {
                Stack = stack.Name, MadeRevision = stack.PreviewData.MadeRevision, Phase = PreviewDataPhase.Open,
            };
            await work.Proposals.ProposeAsync([new Operation { NotePreviewData = note }], cancellation);
        }
    }

    private async Task EndAsync(List<(string Stack, ulong Revision)> keys)
    {
        foreach (var key in keys)
        {
            using var stop = _wanted[key];
            _wanted.Remove(key);
            await stop.CancelAsync();
        }
    }
}
