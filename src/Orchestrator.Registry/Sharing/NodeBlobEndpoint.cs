using Microsoft.AspNetCore.Http;
using Orchestrator.Oci;
using Orchestrator.Oci.Content;
using Orchestrator.Oci.Sharing;

namespace Orchestrator.Registry.Sharing;

/// <summary>Sends blobs to other nodes of the cluster, also while they arrive here.</summary>
internal sealed class NodeBlobEndpoint(NodeImagesOptions options)
{
    // The number of bytes that a node can copy in a second. A request for the list of chunks waits no longer than a
    // copy of the whole blob takes.
    private const double CopiedEachSecond = 200e6;

    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(20), s_wait = TimeSpan.FromSeconds(10);

    /// <summary>Answers a request if its ticket is valid.</summary>
    /// <param name="context">The request.</param>
    /// <param name="name">The digest of the blob.</param>
    /// <param name="send">Sends the blob or its list of chunks.</param>
    public async Task GetAsync(HttpContext context, string name, Func<HttpContext, Digest, Task> send)
    {
        if (!Digest.TryParse(name, out var blob))
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
        else if (!HttpMethods.IsGet(context.Request.Method))
            context.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
        else if (!BlobTicket.IsValid(options.TicketKey, TicketOf(context.Request), blob, NowMs))
            context.Response.StatusCode = StatusCodes.Status401Unauthorized;
        else
            await send(context, blob);
    }

    private string PathOf(Digest blob) => Path.Combine(options.Blobs, blob.Algorithm, blob.Hex);

    private long NowMs => (long)options.Time.GetElapsedTime(0).TotalMilliseconds;

    private static string? TicketOf(HttpRequest request) =>
        request.Headers.Authorization.ToString().Split(' ') is [BlobTicket.Scheme, var ticket] ? ticket : null;

    /// <summary>Sends the chunks of a blob. If the list is not complete yet, this waits for it.</summary>
    public async Task SendChunksAsync(HttpContext context, Digest blob)
    {
        var list = Path.Combine(options.Chunks, blob.Hex);
        var file = new FileInfo(PathOf(blob));
        var patience = TimeSpan.FromSeconds(file.Exists ? file.Length / CopiedEachSecond : 0);
        var began = options.Time.GetTimestamp();
        while (!File.Exists(list) && File.Exists(list + ChunkLists.Unfinished)
            && options.Time.GetElapsedTime(began) < patience)
            await Task.Delay(s_step, options.Time, context.RequestAborted);
        if (File.Exists(list))
            await SendWholeAsync(context, new FileInfo(list));
        else
            context.Response.StatusCode = StatusCodes.Status404NotFound;
    }

    /// <summary>Sends a blob, also while it arrives here.</summary>
    public async Task SendAsync(HttpContext context, Digest blob)
    {
        var path = PathOf(blob);
        var waits = context.Request.Headers[PeerPaths.WaitHeader] == PeerPaths.WaitValue;
        var began = options.Time.GetTimestamp();
        while (true)
        {
            if (File.Exists(path))
            {
                await SendWholeAsync(context, new FileInfo(path));
                return;
            }
            using var arriving = ArrivingBlob.Open(options.Arriving, blob);
            if (arriving is not null)
            {
                await SendArrivingAsync(context, arriving);
                return;
            }
            if (!waits || options.Time.GetElapsedTime(began) > s_wait)
                break;
            await Task.Delay(s_step, options.Time, context.RequestAborted);
        }
        context.Response.StatusCode = StatusCodes.Status404NotFound;
    }

    private static async Task SendWholeAsync(HttpContext context, FileInfo file)
    {
        if (Begin(context, file.Length) is { Count: > 0 } range)
            await context.Response.SendFileAsync(file.FullName, range.Offset, range.Count, context.RequestAborted);
    }

    private async Task SendArrivingAsync(HttpContext context, ArrivingBlob blob)
    {
        if (Begin(context, blob.Size) is not { Count: > 0 } range)
            return;
        // Send the headers before the first data, so that the reader knows at once that the blob arrives here.
        await context.Response.StartAsync(context.RequestAborted);
        if (!await blob.CopyToAsync(context.Response.Body, range, options.Time, context.RequestAborted))
            context.Abort();
    }

    /// <summary>Writes the headers for the requested part of a blob.</summary>
    /// <returns>Null if the blob has no such part.</returns>
    private static ByteRange? Begin(HttpContext context, long size)
    {
        var response = context.Response;
        if (ByteRange.Parse(context.Request.Headers.Range, size) is not { } range)
        {
            response.StatusCode = StatusCodes.Status416RangeNotSatisfiable;
            return null;
        }
        response.ContentLength = range.Count;
        if (range.IsPart)
        {
            response.StatusCode = StatusCodes.Status206PartialContent;
            response.Headers.ContentRange = $"bytes {range.Offset}-{range.Offset + range.Count - 1}/{size}";
        }
        return range;
    }
}
