using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.Execution;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Transport;

namespace Orchestrator.Web.HttpApi;

/// <summary>Passes one HTTP request on to its gRPC method.</summary>
internal sealed class BridgedCall(HttpContext context, ApiMethod method, CallInvoker server, string frontKey)
{
    private const int SmallBytes = 16 << 10;
    private static readonly TimeSpan s_smallBody = TimeSpan.FromSeconds(10), s_largeBody = TimeSpan.FromMinutes(1);

    private CallOptions Options => new(Headers(), cancellationToken: context.RequestAborted);

    public async Task RunAsync()
    {
        if (context.WebSockets.IsWebSocketRequest)
            await ConnectAsync();
        else if (method.Grpc.Type == MethodType.Unary)
            await AnswerAsync(await server.AsyncUnaryCall(method.Grpc, null, Options, await ReadAsync()));
        else
            await StreamAsync(await ReadAsync());
    }

    private async Task ConnectAsync()
    {
        await CheckLoginAsync();
        using var call = server.AsyncDuplexStreamingCall(method.Grpc, null, Options);
        await SocketCall.RunAsync(context, call, method.Descriptor.InputType);
    }

    private async Task StreamAsync(IMessage request)
    {
        using var call = server.AsyncDuplexStreamingCall(method.Grpc, null, Options);
        await SocketCall.SendAsync(call, request);
        await call.RequestStream.CompleteAsync();
        if (method.Descriptor.IsServerStreaming)
            await EventStream.WriteAsync(context.Response, call);
        else
            await AnswerAsync(await call.ResponseStream.ReadAllAsync().SingleAsync());
    }

    private Task AnswerAsync(IMessage answer)
    {
        // A script that looks only at the status must not take a failed release for a good one.
        if (answer is ApplyStackResponse { Verdict.State: not VerdictState.Up })
            context.Response.StatusCode = StatusCodes.Status424FailedDependency;
        return Bridge.WriteAsync(context.Response, JsonMessages.Format(answer));
    }

    private async Task<IMessage> ReadAsync()
    {
        var (http, type) = (context.Request, method.Descriptor.InputType);
        if (!HttpMethods.IsGet(http.Method) && http.QueryString.HasValue)
            throw ApiException.Invalid("a POST takes its fields from a JSON body, and not from the URL");
        var request = HttpMethods.IsGet(http.Method) ? JsonMessages.Parse(http.Query, type)
            : JsonMessages.Parse(await ReadBodyAsync(), type);
        // The call is repeated when the leader changes, and must then not be applied twice.
        if (type.FindFieldByName("request_id")?.Accessor is { } id && id.GetValue(request) is "")
            id.SetValue(request, Guid.NewGuid().ToString("N"));
        return request;
    }

    // Strangers cannot fill the memory, because a large body is read only after its token was checked.
    private async Task<ReadOnlyMemory<byte>> ReadBodyAsync()
    {
        using var body = new MemoryStream();
        var most = method.Row.Needs.Length > 0 ? JsonMessages.BytesMost : SmallBytes;
        if (!(context.Request.ContentLength > most))
            await CopyAsync(body, SmallBytes, s_smallBody);
        if (body.Length > SmallBytes && most > SmallBytes)
        {
            await CheckLoginAsync();
            await CopyAsync(body, most, s_largeBody);
        }
        return body.Length > most || context.Request.ContentLength > most
            ? throw ApiException.Invalid($"the request is too large; at most {Amount.Bytes(most)} are accepted", 413)
            : body.GetBuffer().AsMemory(0, (int)body.Length);
    }

    private async Task CopyAsync(MemoryStream body, int most, TimeSpan patience)
    {
        using var limit = new TimeLimit(patience);
        var buffer = new byte[4096];
        try
        {
            while (body.Length <= most && await context.Request.Body.ReadAsync(buffer, limit.Token) is > 0 and var read)
                body.Write(buffer, 0, read);
        }
        catch (OperationCanceledException) when (limit.IsExpired)
        {
            throw ApiException.Invalid($"the request did not arrive within {patience.TotalSeconds} s", 408);
        }
    }

    private async Task CheckLoginAsync() => await new Auth.AuthClient(server).WhoAmIAsync(new(), Options);

    // No other header is passed on, so a client cannot use those that servers send to each other.
    private Metadata Headers()
    {
        (string Name, string? Value)[] headers =
        [
            (FrontHeaders.Key, frontKey),
            (FrontHeaders.Address, FrontHeaders.Format(context.Connection.RemoteIpAddress)),
            ("authorization", SocketCall.FindAuthorization(context) ?? context.Request.Headers.Authorization),
            (BuildNodes.Header, context.Request.Headers[BuildNodes.Header]),
        ];
        var usable = headers.Where(h => h.Value is { Length: < 500 } value && value.All(c => c is >= ' ' and <= '~'));
        return [.. usable.Select(header => new Metadata.Entry(header.Name, header.Value!))];
    }
}
