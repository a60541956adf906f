using System.Buffers;
using System.Net;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Orchestrator.DockerApi.Wire;

/// <summary>A request with the means to answer it.</summary>
internal sealed class DockerCall(HttpContext http)
{
    // The CLI shows raw JSON if the type has a charset.
    public const string JsonType = "application/json";
    private const long ArchiveBytesMost = 256L << 30;
    private static readonly JsonWriterOptions s_writing =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>The part of the path that names the object.</summary>
    public string Name { get; init; } = "";

    /// <summary>The second number of the API version.</summary>
    public int Minor { get; init; }

    public SocketRights Rights { get; init; } = new("");

    public RequestQuery Query => field ??= new(http.Request.Query);

    public HttpRequest Request => http.Request;

    public HttpResponse Response => http.Response;

    public ClientConnection Connection { get; } = http.Features.GetRequiredFeature<ClientConnection>();

    public CancellationToken Left => Connection.ConnectionClosed;

    public async Task<RequestJson> ReadAsync()
    {
        using var body = new MemoryStream();
        await Request.Body.CopyToAsync(body, Left);
        try
        {
            return RequestJson.Parse(body.ToArray());
        }
        catch (JsonException e)
        {
            var words = IsCutOff(body.ToArray()) ? "unexpected EOF" : "invalid character";
            throw DockerException.Invalid($"invalid JSON: {words}: {e.Message}");
        }
    }

    /// <summary>Lifts the limits of JSON bodies, because an archive can be large and come from a slow pipe.</summary>
    public Stream OpenArchive()
    {
        http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = ArchiveBytesMost;
        http.Features.GetRequiredFeature<IHttpMinRequestBodyDataRateFeature>()
            .MinDataRate = new(1, TimeSpan.FromHours(1));
        return Request.Body;
    }

    public Stream AnswerArchive()
    {
        Response.ContentType = "application/x-tar";
        return Response.Body;
    }

    public Task AnswerAsync(JsonNode answer, HttpStatusCode status = HttpStatusCode.OK)
    {
        var bytes = Encode(answer);
        (Response.StatusCode, Response.ContentType, Response.ContentLength) = ((int)status, JsonType, bytes.Length);
        return Response.Body.WriteAsync(bytes, Left).AsTask();
    }

    public async Task AnswerAfterAsync(Task work, HttpStatusCode status = HttpStatusCode.NoContent)
    {
        await work;
        Response.StatusCode = (int)status;
    }

    /// <summary>Sends the headers at once, because clients wait for them before their next request.</summary>
    public Task BeginAsync(string type = JsonType)
    {
        Response.ContentType = type;
        return Response.Body.FlushAsync(Left);
    }

    /// <summary>Sends one message of a stream.</summary>
    public Task SendAsync(JsonObject message)
    {
        if (!Response.HasStarted)
            Response.ContentType = JsonType;
        return Response.Body.WriteAsync(Encode(message), Left).AsTask();
    }

    /// <summary>The CLI ends with the <paramref name="code"/>, and with 0 if the detail is missing.</summary>
    public Task SendErrorAsync(string message, int code = 1) => SendAsync(new()
    {
        ["errorDetail"] = new JsonObject { ["code"] = code, ["message"] = message }, ["error"] = message,
    });

    public string StreamType(bool hasTerminal) =>
        $"application/vnd.docker.{(hasTerminal || Minor < 42 ? "raw" : "multiplexed")}-stream";

    /// <summary>Takes the connection away from Kestrel. The body of the request must have been read.</summary>
    public async Task<OutputFrames> HijackAsync(bool hasTerminal)
    {
        var status = Request.Headers.Upgrade.Count > 0 ? "101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp"
            : "200 OK";
        var head = $"HTTP/1.1 {status}\r\nContent-Type: {StreamType(hasTerminal)}\r\n\r\n";
        var stream = Connection.Hijack();
        await stream.WriteAsync(Encoding.ASCII.GetBytes(head), Left);
        await Connection.AwaitReadAsync();
        return new(stream, hasTerminal, Left);
    }

    /// <summary>Takes the connection away from Kestrel, for HTTP/2 without TLS.</summary>
    public async Task<Stream> UpgradeToHttp2Async()
    {
        if (Request.Headers.Upgrade != "h2c")
            throw DockerException.Invalid("no upgrade proto in request: expected the header \"Upgrade: h2c\"");
        var stream = Connection.Hijack();
        await stream.WriteAsync(
            "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n"u8.ToArray(), Left);
        return stream;
    }

    private static bool IsCutOff(byte[] json)
    {
        var reader = new Utf8JsonReader(json, isFinalBlock: false, default);
        try
        {
            while (reader.Read())
                continue;
            return true;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static ReadOnlyMemory<byte> Encode(JsonNode node)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, s_writing))
            node.WriteTo(writer);
        buffer.Write("\n"u8);
        return buffer.WrittenMemory;
    }
}
