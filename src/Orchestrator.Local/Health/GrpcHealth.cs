using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using Google.Protobuf;
using Orchestrator.Model;

namespace Orchestrator.Local.Health;

/// <summary>A client for gRPC's standard health check, grpc.health.v1.Health/Check. It encodes the messages itself,
/// because the request has only one string, and the response one number.</summary>
internal static class GrpcHealth
{
    private const int Serving = 1;
    private const int FrameHeader = 5;

    private static readonly string[] s_statuses = ["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"];

    private static readonly string[] s_codes =
    [
        "OK", "CANCELLED", "UNKNOWN", "INVALID_ARGUMENT", "DEADLINE_EXCEEDED", "NOT_FOUND", "ALREADY_EXISTS", "PERMISSION_DENIED", "RESOURCE_EXHAUSTED",
        "FAILED_PRECONDITION", "ABORTED", "OUT_OF_RANGE", "UNIMPLEMENTED", "INTERNAL", "UNAVAILABLE", "DATA_LOSS", "UNAUTHENTICATED",
    ];

    /// <exception cref="HttpRequestException">The answer is not valid gRPC.</exception>
    public static async Task<(bool Passed, string Output)> AskAsync(HttpClient client, GrpcProbe probe, CancellationToken cancellationToken)
    {
        // The host name has no effect, because the HTTP client always connects to the probed container.
        var address = new Uri(string.Create(CultureInfo.InvariantCulture, $"http://localhost:{probe.Port}/grpc.health.v1.Health/Check"));
        using var request = new HttpRequestMessage(HttpMethod.Post, address)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(Question(probe.Service)) { Headers = { { "Content-Type", "application/grpc" } } },
        };
        request.Headers.TE.ParseAdd("trailers");
        using var answer = await client.SendAsync(request, cancellationToken);
        var body = await answer.Content.ReadAsByteArrayAsync(cancellationToken);
        var code = Header(answer.TrailingHeaders) ?? Header(answer.Headers) ?? "";
        if (answer.StatusCode != HttpStatusCode.OK || code != "0")
            return (false, answer.StatusCode != HttpStatusCode.OK ? $"gRPC: HTTP {(int)answer.StatusCode}" : $"gRPC {NameOf(s_codes, code)}");
        var status = Status(body);
        return (status == Serving, $"gRPC {NameOf(s_statuses, status.ToString(CultureInfo.InvariantCulture))}");
    }

    private static byte[] Question(string service)
    {
        var message = new byte[service.Length == 0 ? 0 : CodedOutputStream.ComputeTagSize(1) + CodedOutputStream.ComputeStringSize(service)];
        using (var output = new CodedOutputStream(message))
            if (service.Length > 0)
            {
                output.WriteTag(1, WireFormat.WireType.LengthDelimited);
                output.WriteString(service);
            }
        var frame = new byte[FrameHeader + message.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
        message.CopyTo(frame, FrameHeader);
        return frame;
    }

    private static int Status(byte[] body)
    {
        if (body.Length < FrameHeader)
            return 0;
        using var input = new CodedInputStream(body, FrameHeader, body.Length - FrameHeader);
        var status = 0;
        while (input.ReadTag() is var tag and not 0)
            if (tag == WireFormat.MakeTag(1, WireFormat.WireType.Varint))
                status = input.ReadEnum();
            else
                input.SkipLastField();
        return status;
    }

    private static string? Header(System.Net.Http.Headers.HttpResponseHeaders headers) =>
        headers.TryGetValues("grpc-status", out var values) ? values.First() : null;

    private static string NameOf(string[] names, string number) =>
        int.TryParse(number, CultureInfo.InvariantCulture, out var index) && index >= 0 && index < names.Length ? names[index] : $"status '{number}'";
}
