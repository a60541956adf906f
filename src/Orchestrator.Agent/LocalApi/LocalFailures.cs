using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.Logging;
using Orchestrator.Engine;
using Orchestrator.Engine.Networks;
using Orchestrator.Local;
using Orchestrator.Oci.Registry;
using Orchestrator.Transport;

namespace Orchestrator.Agent.LocalApi;

/// <summary>Converts every failure of a handler into the gRPC status that clients expect.</summary>
internal sealed class LocalFailures(ILogger<LocalFailures> logger) : Interceptor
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
        TRequest request, IServerStreamWriter<TResponse> responses, ServerCallContext context,
        ServerStreamingServerMethod<TRequest, TResponse> continuation) =>
        RunAsync(context, () => Answered(continuation(request, responses, context)));

    public override async Task DuplexStreamingServerHandler<TRequest, TResponse>(
        IAsyncStreamReader<TRequest> requests, IServerStreamWriter<TResponse> responses, ServerCallContext context,
        DuplexStreamingServerMethod<TRequest, TResponse> continuation)
    {
        await using var reader = new CallReader<TRequest>(requests);
        await RunAsync(context, () => Answered(continuation(reader, responses, context)));
    }

    private static StatusCode CodeOf(LocalRefusalKind kind) => kind switch
    {
        LocalRefusalKind.NotFound => StatusCode.NotFound,
        LocalRefusalKind.Invalid => StatusCode.InvalidArgument,
        LocalRefusalKind.NameTaken => StatusCode.AlreadyExists,
        _ => StatusCode.FailedPrecondition,
    };

    private static async Task<bool> Answered(Task handler)
    {
        await handler;
        return true;
    }

    private async Task<T> RunAsync<T>(ServerCallContext context, Func<Task<T>> handler)
    {
        try
        {
            return await handler();
        }
        catch (LocalRefusal e)
        {
            throw new RpcException(new Status(CodeOf(e.Kind), e.Message));
        }
        catch (Exception e) when (e is ContainerException or BuildException or NetworkFullException or RegistryException
            or AddressTakenException or InvalidDataException or FormatException)
        {
            throw new RpcException(new Status(StatusCode.FailedPrecondition, e.Message));
        }
        catch (Exception) when (context.CancellationToken.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Cancelled, "the caller disconnected"));
        }
        catch (OperationCanceledException)
        {
            throw new RpcException(
                new Status(StatusCode.Unavailable, "the agent is stopping; containers continue to run"));
        }
        catch (Exception e) when (e is not RpcException)
        {
            logger.LogError(e, "{Method} failed", context.Method);
            throw new RpcException(
                new Status(StatusCode.Internal, $"{context.Method} failed in the agent: {e.Message}"));
        }
    }
}
