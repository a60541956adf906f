using System.Threading.Channels;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Waiting;

/// <summary>Receives the newest state of a stack from a server. If the connection breaks, it continues with another
/// server.</summary>
internal sealed class StackWatch(Session session, string stack)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    private readonly Channel<WatchStackResponse> _latest = Channel.CreateBounded<WatchStackResponse>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true });

    /// <summary>Receives states until the method is cancelled. It throws only if the server refuses the
    /// request.</summary>
    public async Task PumpAsync(CancellationToken cancellation)
    {
        try
        {
            while (true)
                await ReadAsync(cancellation);
        }
        catch (Exception e)
        {
            _latest.Writer.Complete(e);
        }
    }

    /// <summary>Returns the next state, or null if nothing changed within the limit.</summary>
    public async Task<WatchStackResponse?> NextAsync(TimeSpan limit, CancellationToken cancellation)
    {
        using var tick = new TimeLimit(limit, cancellation);
        try
        {
            return await _latest.Reader.ReadAsync(tick.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
        catch (ChannelClosedException e) when (e.InnerException is { } cause)
        {
            throw cause;
        }
    }

    private async Task ReadAsync(CancellationToken cancellation)
    {
        try
        {
            using var call = session.Api.WatchStack(new WatchStackRequest { Stack = stack }, cancellationToken: cancellation);
            await foreach (var picture in call.ResponseStream.ReadAllAsync(cancellation))
                _latest.Writer.TryWrite(picture);
        }
        catch (RpcException e) when (ServerChannel.IsServersFault(e) && !cancellation.IsCancellationRequested)
        {
            session.MoveOn();
        }
        await Task.Delay(s_pause, cancellation);
    }
}
