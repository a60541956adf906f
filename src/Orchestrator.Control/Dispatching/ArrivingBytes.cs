using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Orchestrator.Control.Dispatching;

/// <summary>The body of an agent's call. It reports each arrival of bytes, because they show that the node lives even
/// while a long message or a full link delays its heartbeats.</summary>
internal sealed class ArrivingBytes(PipeReader body) : PipeReader, IRequestBodyPipeFeature
{
    /// <summary>It is set only when the caller is known to be the node itself, and not a copy of it.</summary>
    public Action Arrived { get; set; } = () => { };

    public PipeReader Reader => this;

    /// <summary>Watches the calls of agents. gRPC takes the body before it calls a handler.</summary>
    public static Task WatchAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Request.Path.StartsWithSegments("/orchestrator.v1.Dispatcher", StringComparison.Ordinal))
            context.Features.Set<IRequestBodyPipeFeature>(new ArrivingBytes(context.Request.BodyReader));
        return next(context);
    }

    public static ArrivingBytes Of(HttpContext context) => (ArrivingBytes)context.Request.BodyReader;

    // Bytes that have waited in a buffer for a slow reader say nothing about the present.
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        var reading = body.ReadAsync(cancellationToken);
        var hadToWait = !reading.IsCompleted;
        var result = await reading;
        if (hadToWait && !result.Buffer.IsEmpty)
            Arrived();
        return result;
    }

    public override bool TryRead(out ReadResult result) => body.TryRead(out result);

    public override void AdvanceTo(SequencePosition consumed) => body.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
        body.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => body.CancelPendingRead();

    public override void Complete(Exception? exception = null) => body.Complete(exception);
}
