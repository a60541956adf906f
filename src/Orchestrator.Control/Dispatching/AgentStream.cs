using System.Runtime.CompilerServices;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Model;

namespace Orchestrator.Control.Dispatching;

/// <summary>A stream to one agent for logs or exec. Disposing it also ends the agent's call.</summary>
public sealed class AgentStream(
    string hostname, IAsyncStreamReader<StreamChunk> reader, IServerStreamWriter<StreamChunk> writer, Task sessionOver)
    : IDisposable
{
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task Ended => _ended.Task;

    /// <summary>Completes with the session in which the stream was opened. The stream may outlast that session, or hang
    /// for long. A caller that can go on with a new stream should do so.</summary>
    public Task SessionOver => sessionOver;

    /// <summary>Reads until the agent ends the stream.</summary>
    /// <exception cref="IOException">The connection has broken.</exception>
    public async IAsyncEnumerable<StreamChunk> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        while (await MoveNextAsync(cancellation) && reader.Current.KindCase != StreamChunk.KindOneofCase.End)
            yield return reader.Current;
    }

    /// <exception cref="IOException">The connection has broken.</exception>
    public async Task WriteAsync(StreamChunk chunk, CancellationToken cancellation)
    {
        try
        {
            await writer.WriteAsync(chunk, cancellation);
        }
        catch (Exception e) when (IsBroken(e) && !cancellation.IsCancellationRequested)
        {
            throw new NodeLostException(hostname, e);
        }
    }

    public void Dispose() => _ended.TrySetResult();

    private static bool IsBroken(Exception e) =>
        e is IOException or OperationCanceledException or InvalidOperationException;

    private async Task<bool> MoveNextAsync(CancellationToken cancellation)
    {
        try
        {
            return await reader.MoveNext(cancellation);
        }
        catch (Exception e) when (IsBroken(e) && !cancellation.IsCancellationRequested)
        {
            throw new NodeLostException(hostname, e);
        }
    }
}
