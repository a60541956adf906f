using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Store;
using Orchestrator.Transport;

namespace Orchestrator.Control.Calls;

/// <summary>Converts every exception of a gRPC handler to the status that clients expect.</summary>
internal sealed class FailureInterceptor(ILogger<FailureInterceptor> logger) : Interceptor
{
    public override Task<TResponse> UnaryServerHandler<TRequest, TResponse>(
        TRequest request, ServerCallContext context, UnaryServerMethod<TRequest, TResponse> continuation) =>
        RunAsync(context, () => continuation(request, context));

    public override async Task<TResponse> ClientStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requests, ServerCallContext context,
        ClientStreamingServerMethod<TRequest, TResponse> continuation)
    {
        await using var reader = new CallReader<TRequest>(requests);
        return await RunAsync(context, () => continuation(reader, context));
    }

    public override Task ServerStreamingServerHandler<TRequest, TResponse>(
        TRequest request, IServerStreamWriter<TResponse> responses, ServerCallContext context, ServerStreamingServerMethod<TRequest, TResponse> continuation) =>
        RunAsync(context, () => continuation(request, responses, context));

    public override async Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requests, IServerStreamWriter<TResponse> responses, ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation)
    {
        await using var reader = new CallReader<TRequest>(requests);
        await RunAsync(context, () => continuation(reader, responses, context));
    }

    private Task<bool> RunAsync(ServerCallContext context, Func<Task> handler) => RunAsync(context, async () =>
    {
        await handler();
        return true;
    });

    private static bool HasLoginEnded(ServerCallContext call) => LoginEnd.Of(call.GetHttpContext()) is { IsOver: true };

    private async Task<T> RunAsync<T>(ServerCallContext context, Func<Task<T>> handler)
    {
        try
        {
            var answer = await handler();
            return HasLoginEnded(context) ? throw LoginEnd.Refusal : answer;
        }
        catch (Exception) when (HasLoginEnded(context))
        {
            throw LoginEnd.Refusal;
        }
        catch (NotLeaderException e)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, $"no leader: {e.Message}"));
        }
        catch (NoRoomException e)
        {
            throw new RpcException(new Status(StatusCode.ResourceExhausted, e.Message));
        }
        catch (OutcomeUnknownException e)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, e.Message));
        }
        catch (Exception) when (context.CancellationToken.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Cancelled, "the caller disconnected"));
        }
        catch (NodeLostException e)
        {
            throw Refusals.Precondition($"{e.Message}; run the command again");
        }
        catch (OperationCanceledException)
        {
            throw new RpcException(new Status(StatusCode.Unavailable,
                "no leader: this server has stopped leading or is stopping"));
        }
        catch (Exception e) when (e is not RpcException)
        {
            logger.LogError(e, "{Method} failed", context.Method);
            throw new RpcException(new Status(StatusCode.Internal, $"{context.Method} failed in the server: {e.Message}"));
        }
    }
}
