using Grpc.Core;
using Grpc.Core.Interceptors;
using Orchestrator.Control.Audit;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Execution;

namespace Orchestrator.Control.Roles;

/// <summary>Passes each call of a person or a program through a <see cref="GuardedCall"/>.</summary>
internal sealed class CallGuard(ReplicatedStore store, LoginCheck logins, AuditWriter audit) : Interceptor
{
    private static readonly TimeSpan s_firstMessage = TimeSpan.FromMinutes(1);

    public override async Task<TOut> UnaryServerHandler<TIn, TOut>(
        TIn request, ServerCallContext context, UnaryServerMethod<TIn, TOut> continuation)
    {
        if (Begin(context) is not { } call)
            return await continuation(request, context);
        TOut answer = null!;
        await call.RunAsync(request, MethodType.Unary, async () => answer = await continuation(request, context));
        return call.Mask(answer);
    }

    public override Task ServerStreamingServerHandler<TIn, TOut>(
        TIn request, IServerStreamWriter<TOut> responses, ServerCallContext context,
        ServerStreamingServerMethod<TIn, TOut> continuation) =>
        Begin(context) is not { } call ? continuation(request, responses, context) : call.RunAsync(
            request, MethodType.ServerStreaming,
            () => continuation(request, new Masking<TOut>(responses, call), context));

    public override async Task<TOut> ClientStreamingServerHandler<TIn, TOut>(
        IAsyncStreamReader<TIn> requests, ServerCallContext context,
        ClientStreamingServerMethod<TIn, TOut> continuation)
    {
        if (Begin(context) is not { } call)
            return await continuation(requests, context);
        var all = await PeekAsync(requests, context);
        TOut answer = null!;
        await call.RunAsync(
            all.Current, MethodType.ClientStreaming, async () => answer = await continuation(all, context));
        return call.Mask(answer);
    }

    public override async Task DuplexStreamingServerHandler<TIn, TOut>(
        IAsyncStreamReader<TIn> requests, IServerStreamWriter<TOut> responses, ServerCallContext context,
        DuplexStreamingServerMethod<TIn, TOut> continuation)
    {
        if (Begin(context) is not { } call)
        {
            await continuation(requests, responses, context);
            return;
        }
        var (all, masked) = (await PeekAsync(requests, context), new Masking<TOut>(responses, call));
        await call.RunAsync(all.Current, MethodType.DuplexStreaming, () => continuation(all, masked, context));
    }

    private GuardedCall? Begin(ServerCallContext context) =>
        MethodTable.Find(context.Method) is { IsForPeople: true } row
        ? new(row, context, store, logins, audit) : null;

    private static async Task<Peeked<T>> PeekAsync<T>(IAsyncStreamReader<T> requests, ServerCallContext context)
    {
        using var limit = new TimeLimit(s_firstMessage, context.CancellationToken);
        return await limit.RunAsync("the first message of the call", requests.MoveNext)
            ? new(requests) : throw Refusals.Invalid("the call has no message");
    }

    private sealed class Peeked<T>(IAsyncStreamReader<T> rest) : IAsyncStreamReader<T>
    {
        private bool _hasBegun;

        public T Current => rest.Current;

        public Task<bool> MoveNext(CancellationToken cancellationToken) =>
            _hasBegun ? rest.MoveNext(cancellationToken) : Task.FromResult(_hasBegun = true);
    }

    private sealed class Masking<T>(IServerStreamWriter<T> responses, GuardedCall call) : IServerStreamWriter<T>
        where T : class
    {
        public WriteOptions? WriteOptions
        {
            get => responses.WriteOptions;
            set => responses.WriteOptions = value;
        }

        public Task WriteAsync(T message) => responses.WriteAsync(call.Mask(message));

        // With the token, gRPC would reset the stream, and the client could not learn that its login has ended.
        public Task WriteAsync(T message, CancellationToken cancellationToken) => call.HasLogin
            ? WriteOpenAsync(message, cancellationToken) : responses.WriteAsync(call.Mask(message), cancellationToken);

        private async Task WriteOpenAsync(T message, CancellationToken cancellation)
        {
            cancellation.ThrowIfCancellationRequested();
            await responses.WriteAsync(call.Mask(message), CancellationToken.None).WaitAsync(cancellation);
        }
    }
}
