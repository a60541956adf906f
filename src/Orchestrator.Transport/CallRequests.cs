using Grpc.Core;

namespace Orchestrator.Transport;

/// <summary>The requests of a call. A write that meets a broken connection fails like the call itself, so that callers
/// can tell it from an error of their own files.</summary>
internal sealed class CallRequests<T>(IClientStreamWriter<T> requests) : IClientStreamWriter<T>
{
    public WriteOptions? WriteOptions { get => requests.WriteOptions; set => requests.WriteOptions = value; }

    public Task WriteAsync(T message) => GuardAsync(requests.WriteAsync(message));

    public Task WriteAsync(T message, CancellationToken cancellationToken) =>
        GuardAsync(requests.WriteAsync(message, cancellationToken));

    public Task CompleteAsync() => GuardAsync(requests.CompleteAsync());

    private static async Task GuardAsync(Task writing)
    {
        try
        {
            await writing;
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "the connection to the server was lost", e));
        }
    }
}
