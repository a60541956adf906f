using System.Buffers.Binary;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;

namespace Orchestrator.Tests.DockerApi;

/// <summary>A gRPC call from the agent to a client's session.</summary>
internal sealed class SessionCall(HttpContext http)
{
    private const int HeadBytes = 5;

    public string Method => http.Request.Path.Value!.Split('.')[^1];

    public string[] Header(string name) =>
        [.. http.Request.Headers[name].Select(value => Uri.UnescapeDataString(value!))];

    /// <returns>Null after the last message.</returns>
    public async Task<T?> ReadAsync<T>(MessageParser<T> parser)
        where T : class, IMessage<T>
    {
        var head = new byte[HeadBytes];
        if (await http.Request.Body.ReadAtLeastAsync(head, HeadBytes, throwOnEndOfStream: false) == 0)
            return null;
        var body = new byte[BinaryPrimitives.ReadInt32BigEndian(head.AsSpan(1))];
        await http.Request.Body.ReadExactlyAsync(body);
        return parser.ParseFrom(body);
    }

    public async Task WriteAsync(IMessage message)
    {
        byte[] frame = [.. new byte[HeadBytes], .. message.ToByteArray()];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), frame.Length - HeadBytes);
        await http.Response.Body.WriteAsync(frame);
    }
}
