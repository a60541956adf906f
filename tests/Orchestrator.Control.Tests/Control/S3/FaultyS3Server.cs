using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Net.Http.Headers;

namespace Orchestrator.Tests.Control.S3;

/// <summary>An S3 server with one file, for the failures that a real one cannot be made to show.</summary>
internal sealed class FaultyS3Server : IAsyncDisposable
{
    private readonly WebApplication _application;

    private FaultyS3Server()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _application = builder.Build();
        _application.Run(AnswerAsync);
    }

    public string Url => _application.Urls.First();

    public byte[] File { get; set; } = [];

    public string Tag { get; set; } = "\"first\"";

    /// <summary>The parts of the upload by their numbers.</summary>
    public SortedDictionary<int, byte[]> Parts { get; } = [];

    /// <summary>The bodies of all requests that had one, with their headers Content-MD5 and Authorization.</summary>
    public ConcurrentQueue<(byte[] Body, string Checksum, string Authorization)> Bodies { get; } = [];

    /// <summary>The URLs and headers of all requests.</summary>
    public ConcurrentQueue<(string Url, Dictionary<string, string> Headers)> Requests { get; } = [];

    /// <summary>Called after a request is read. Returns true if it has answered itself.</summary>
    public Func<HttpContext, Task<bool>> Fault { get; set; } = _ => Task.FromResult(false);

    public static async Task<FaultyS3Server> StartAsync()
    {
        var server = new FaultyS3Server();
        await server._application.StartAsync();
        return server;
    }

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    private async Task AnswerAsync(HttpContext context)
    {
        var (request, body) = (context.Request, new MemoryStream());
        await request.Body.CopyToAsync(body);
        Requests.Enqueue((request.GetEncodedUrl(), request.Headers.ToDictionary(
            header => header.Key, header => $"{header.Value}", StringComparer.OrdinalIgnoreCase)));
        if (body.Length > 0)
            Bodies.Enqueue((body.ToArray(), $"{request.Headers.ContentMD5}", $"{request.Headers.Authorization}"));
        if (await Fault(context))
            return;
        context.Response.Headers.ETag = Tag;
        if (request.Query.ContainsKey("list-type"))
            await context.Response.WriteAsync("<ListBucketResult></ListBucketResult>");
        else if (request.Method == "GET")
            await SendFileAsync(context);
        else if (int.TryParse(request.Query["partNumber"], out var number))
            Parts[number] = body.ToArray();
        else if (request.Method == "PUT")
            File = body.ToArray();
        else if (request.Method == "POST")
            await JoinPartsAsync(context.Response);
    }

    private Task JoinPartsAsync(HttpResponse response)
    {
        File = [.. Parts.Values.SelectMany(part => part)];
        return response.WriteAsync($"<Result><UploadId>1</UploadId><ETag>{Tag}</ETag></Result>");
    }

    private Task SendFileAsync(HttpContext context) =>
        Results.Bytes(File, enableRangeProcessing: true, entityTag: new EntityTagHeaderValue(Tag))
            .ExecuteAsync(context);
}
