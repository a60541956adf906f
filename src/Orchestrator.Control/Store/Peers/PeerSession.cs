using System.Diagnostics;

namespace Orchestrator.Control.Store.Peers;

/// <summary>
/// Answers the requests on one connection from another server. While a request is processed, it sends signs of life.
/// Otherwise the other server would treat a request as failed if the disk is slow.
/// </summary>
internal sealed class PeerSession(
    RaftGroup group, FrameStream frames, Func<bool> isValid, CancellationToken closing)
{
    private static readonly TimeSpan s_signOfLife = TimeSpan.FromMilliseconds(100);

    public async Task RunAsync()
    {
        var first = await frames.ReadAsync(closing).ConfigureAwait(false);
        var sender = first.Kind == FrameKind.Hello ? Hello.Parse(first.Body) : throw Unexpected(first.Kind);
        while (true)
        {
            var request = await frames.ReadAsync(closing).ConfigureAwait(false);
            if (!isValid())
                throw new IOException("the certificate of the other server was revoked");
            var answer = await AnswerAsync(sender, request).ConfigureAwait(false);
            await frames.WriteAsync(FrameKind.Answer, answer, closing).ConfigureAwait(false);
        }
    }

    private Task<Answer> AnswerAsync(Hello sender, Frame request) => request.Kind switch
    {
        FrameKind.PreVote =>
            WithSignsOfLifeAsync(group.OnPreVoteAsync(sender, VoteRequest.Parse(request.Body), closing)),
        FrameKind.Vote => WithSignsOfLifeAsync(group.OnVoteAsync(sender, VoteRequest.Parse(request.Body), closing)),
        FrameKind.Append =>
            WithSignsOfLifeAsync(group.OnAppendAsync(sender, AppendRequest.Parse(request.Body), closing)),
        FrameKind.Synchronize =>
            WithSignsOfLifeAsync(group.OnSynchronizeAsync(SynchronizeRequest.Parse(request.Body), closing)),
        FrameKind.Room => Task.FromResult(group.OnRoom()),
        FrameKind.Snapshot => SnapshotAsync(sender, SnapshotRequest.Parse(request.Body)),
        _ => throw Unexpected(request.Kind),
    };

    private async Task<Answer> SnapshotAsync(Hello sender, SnapshotRequest request)
    {
        if (group.OnSnapshotOffered(request) is { } answer)
            return answer;
        await frames.WriteAsync(FrameKind.Continue, closing).ConfigureAwait(false);
        var path = group.Snapshots.NewIncomingPath();
        try
        {
            await ReceiveAsync(sender, request, path).ConfigureAwait(false);
            return await WithSignsOfLifeAsync(group.OnSnapshotReceivedAsync(sender, request, path, closing))
                .ConfigureAwait(false);
        }
        finally
        {
            File.Delete(path);
        }
    }

    private async Task ReceiveAsync(Hello sender, SnapshotRequest request, string path)
    {
        var file = new FileStream(path, FileMode.CreateNew, FileAccess.Write, FileShare.None, 0, FileOptions.Asynchronous);
        await using var _ = file.ConfigureAwait(false);
        var heard = 0L;
        while (file.Position < request.Length)
        {
            var frame = await frames.ReadAsync(closing).ConfigureAwait(false);
            if (frame.Kind != FrameKind.SnapshotBytes)
                throw Unexpected(frame.Kind);
            await file.WriteAsync(frame.Body, closing).ConfigureAwait(false);
            if (Stopwatch.GetElapsedTime(heard) < s_signOfLife)
                continue;
            // A follower starts an election if it hears nothing from the leader. The leader sends nothing else while it
            // sends a snapshot, so the arriving bytes are treated as heartbeats.
            heard = Stopwatch.GetTimestamp();
            if (await group.OnHeartbeatAsync(sender, request.Term, closing).ConfigureAwait(false) > request.Term)
                throw new IOException("the sender of a snapshot is no longer the leader");
        }
    }

    private async Task<Answer> WithSignsOfLifeAsync(Task<Answer> work)
    {
        while (!work.IsCompleted)
        {
            await ((Task)work).WaitAsync(s_signOfLife).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!work.IsCompleted)
                await SignOfLifeAsync(work).ConfigureAwait(false);
        }
        return await work.ConfigureAwait(false);
    }

    private async Task SignOfLifeAsync(Task work)
    {
        try
        {
            await frames.WriteAsync(FrameKind.Working, closing).ConfigureAwait(false);
        }
        catch (IOException)
        {
            // The connection is broken, but the request is still being processed and reads from its buffers. So wait
            // for its end before the buffers are released.
            await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private static InvalidDataException Unexpected(FrameKind kind) => new($"a server sent an unexpected {kind}");
}
