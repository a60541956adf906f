using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Orchestrator.Model;

namespace Orchestrator.Registry.Clustering;

/// <summary>Limits the time of calls to the agent, and turns their failures into responses for clients.</summary>
internal sealed class AgentCalls(ILogger logger) : Interceptor
{
    // The agent may have to copy a large blob from another node.
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(15);

    public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
        TRequest request, ClientInterceptorContext<TRequest, TResponse> context,
        AsyncUnaryCallContinuation<TRequest, TResponse> continuation)
    {
        var options = context.Options.WithDeadline(DateTime.UtcNow + s_patience);
        var call = continuation(request, new(context.Method, context.Host, options));
        return new AsyncUnaryCall<TResponse>(
            TranslateAsync(call.ResponseAsync, context.Method.Name, options.CancellationToken),
            call.ResponseHeadersAsync, call.GetStatus, call.GetTrailers, call.Dispose);
    }

    private async Task<TResponse> TranslateAsync<TResponse>(
        Task<TResponse> response, string method, CancellationToken cancellation)
    {
        try
        {
            return await response;
        }
        catch (RpcException e) when (cancellation.IsCancellationRequested)
        {
            throw new OperationCanceledException(e.Message, e, cancellation);
        }
        catch (RpcException e)
        {
            var refused = Refuse(e.Status, method);
            if (refused.Status >= StatusCodes.Status500InternalServerError)
                logger.LogError("{Method} failed: {Message}", method, e.Status.Detail);
            throw refused;
        }
    }

    /// <summary>Returns the response for a failed call. The details of internal errors are only logged.</summary>
    private static RefusedRequestException Refuse(Status status, string method) => status.StatusCode switch
    {
        StatusCode.Unauthenticated => new(StatusCodes.Status401Unauthorized, ErrorCodes.Unauthorized, status.Detail),
        StatusCode.PermissionDenied => new(StatusCodes.Status403Forbidden, ErrorCodes.Denied, status.Detail),
        StatusCode.InvalidArgument when method == nameof(ClusterRegistry.ClusterRegistryClient.PutManifest) =>
            new(StatusCodes.Status400BadRequest, ErrorCodes.ManifestInvalid, status.Detail),
        StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.NotFound =>
            new(StatusCodes.Status400BadRequest, ErrorCodes.Unsupported, status.Detail),
        StatusCode.ResourceExhausted =>
            new(StatusCodes.Status429TooManyRequests, ErrorCodes.TooManyRequests, status.Detail),
        StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Aborted => new(
            StatusCodes.Status503ServiceUnavailable, ErrorCodes.Unavailable,
            "the cluster does not answer now; try again later"),
        _ => new(
            StatusCodes.Status500InternalServerError, ErrorCodes.Unknown,
            "the registry cannot use its content; the log of this node's agent says why"),
    };
}
