using System.Globalization;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Contexts;

/// <summary>Sends the body of an HTTP/3 request to a replica, which uses HTTP/1.1.</summary>
internal sealed class ContextBody(HttpContext context, bool inChunks)
{
    private readonly ByteWriter _writer = new();

    /// <summary>True if the client has disconnected, so that the body is incomplete.</summary>
    public bool IsCut { get; private set; }

    public async Task SendAsync(BackendConnection to)
    {
        try
        {
            while (await SendNextAsync(to))
            {
                // The loop is empty, because each call in its condition sends the next part of the request's body.
            }
        }
        catch (Exception e) when (ConnectionEnds.IsEnd(e) || e is BadHttpRequestException)
        {
            IsCut = true;
            to.Close();
        }
        finally
        {
            _writer.Release();
        }
    }

    /// <summary>Sends the next part of the request's body.</summary>
    /// <returns>False at the end of the body, or if the replica accepts no more data.</returns>
    private async ValueTask<bool> SendNextAsync(BackendConnection to)
    {
        var reader = context.Request.BodyReader;
        var read = await reader.ReadAsync();
        _writer.Clear();
        Write(read);
        reader.AdvanceTo(read.Buffer.End);
        IsCut |= read.IsCanceled;
        return !read.IsCanceled && await to.TryWriteAsync(_writer.Written) && !read.IsCompleted;
    }

    private void Write(ReadResult read)
    {
        if (inChunks && read.Buffer.Length > 0)
            _writer.WriteLatin1(read.Buffer.Length.ToString("x", CultureInfo.InvariantCulture) + "\r\n");
        foreach (var piece in read.Buffer)
            _writer.Write(piece.Span);
        if (inChunks && read.Buffer.Length > 0)
            _writer.Write("\r\n"u8);
        if (inChunks && read.IsCompleted)
            _writer.Write("0\r\n\r\n"u8);
    }
}
