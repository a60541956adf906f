using System.Diagnostics;
using System.Text;
using Microsoft.AspNetCore.Http;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Contexts;

/// <summary>Serves HTTP/3 requests by the same rules as HTTP/1 requests. Kestrel accepts them.</summary>
internal sealed class ContextServer(Gateway gateway)
{
    public async Task AnswerAsync(HttpContext context, bool isTls)
    {
        var began = Stopwatch.GetTimestamp();
        var address = context.Connection.RemoteIpAddress;
        var forwarding = new ForwardingHeaders(address, isTls, gateway.Settings);
        var exchange = new ContextExchange(context, gateway, forwarding);
        var request = exchange.Request;
        var own = Read(context, request);
        if (gateway.Invitation() is { Length: > 0 } invitation && isTls)
            context.Response.Headers.AltSvc = Encoding.ASCII.GetString(invitation);
        own ??= await exchange.AdmitAsync(isTls);
        var selection = own is null ? exchange.BackendSelection : null;
        try
        {
            if (selection is not null)
                own = await exchange.RunAsync(default);
            if (own is not null)
                await ContextAnswer.WriteAsync(context.Response, own, request);
        }
        finally
        {
            var sent = own?.BodyFor(request).Length ?? exchange.Sent;
            RecordRequest(
                context, request,
                own?.Status ?? (exchange.Status > 0 ? exchange.Status : context.Response.StatusCode),
                sent, exchange.Destination, selection, began);
            await exchange.FinishAsync();
        }
    }

    /// <summary>Converts the request to the form of HTTP/1.1, and checks it.</summary>
    /// <returns>The response that refuses the request; null if the request is valid.</returns>
    private OwnAnswer? Read(HttpContext context, Request request)
    {
        var writer = new ByteWriter();
        var isSound = ContextRequest.TryWrite(writer, context);
        var head = writer.Written.ToArray();
        writer.Release();
        var isParsed = HeadParser.ParseRequest(request.Head, head, 0, head.Length) == HeadState.Complete;
        if (!isSound || !isParsed)
            return OwnAnswer.Because(400, isSound ? request.Head.Error : "a header contains a control character");
        var status = request.Begin(gateway.Settings);
        return status > 0 ? OwnAnswer.Because(status, request.Head.Error)
            : head.Length > gateway.Settings.HeadMax ? OwnAnswer.Because(431, "the headers are too long") : null;
    }

    private void RecordRequest(
        HttpContext context, Request request, int status, long sent, Destination<HttpBackend>? to,
        BackendSelection? selection, long began)
    {
        var target = Encoding.Latin1.GetString(request.Target);
        var line = Encoding.Latin1.GetBytes($"{context.Request.Method} {target} {context.Request.Protocol}");
        gateway.Records.Note(new RequestNote
        {
            Client = context.Connection.RemoteIpAddress,
            Line = line,
            Referer = request.Head.Value(HeaderKind.Referer),
            UserAgent = request.Head.Value(HeaderKind.UserAgent),
            Host = request.Host,
            Status = status,
            Sent = sent,
            Destination = to,
            Attempts = selection?.Attempts ?? 0,
            Backend = selection?.Backend,
            Took = Stopwatch.GetElapsedTime(began),
        });
    }
}
