using System.Text;
using Microsoft.Net.Http.Headers;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Options;

/// <summary>Implements <c>compress</c>.</summary>
internal sealed class CompressStep : RouteStep
{
    private const int BytesLeast = 1024;

    private static readonly string[] s_encodings = ["gzip", "br"];
    private static readonly string[] s_types = ["json", "xml", "javascript", "yaml", "/wasm", "/ttf", "/otf"];
    private static readonly HeaderEdit s_vary = HeaderEdit.Append("Vary", "Accept-Encoding");

    private static readonly HeaderEdit[] s_removals =
    [
        HeaderEdit.Set("Content-Length", ""), HeaderEdit.Set("Transfer-Encoding", ""),
        HeaderEdit.Set("Accept-Ranges", ""), HeaderEdit.Set("Content-Digest", ""),
    ];

    public override ValueTask<OwnAnswer?> RunAsync(Request request, RouteEdits edits)
    {
        edits.Encode = Encode;
        return default;
    }

    private static CompressedBody? Encode(Request request, MessageHead answer, AnswerReader body)
    {
        var headers = request.Edits!.ResponseHeaders;
        if (!Text(answer, "vary"u8).Contains("accept-encoding"))
            headers.Add(s_vary);
        if (body.Framing is { Kind: BodyKind.None } or { Kind: BodyKind.Length, Length: < BytesLeast }
            || !MayCompress(answer) || Choose(Text(request.Head, "accept-encoding"u8)) is not { } encoding)
            return null;
        headers.Add([.. s_removals, HeaderEdit.Set("Content-Encoding", encoding)]);
        // A strong tag promises equal bytes.
        if (answer.Value("etag"u8) is [(byte)'"', ..] tag)
            headers.Add(HeaderEdit.Set("ETag", [.. "W/"u8, .. tag]));
        return new CompressedBody(body, isBrotli: encoding == "br");
    }

    private static bool MayCompress(MessageHead answer) =>
        answer.Status != 206 && answer.Value("content-encoding"u8).IsEmpty && answer.Value("trailer"u8).IsEmpty
        && !Text(answer, "cache-control"u8).Contains("no-transform")
        && Text(answer, "content-type"u8).Split(';')[0].Trim() is not "text/event-stream" and var type
        && !type.Contains("/grpc")
        && (type.AsSpan().StartsWith("text/") || s_types.Any(end => type.AsSpan().EndsWith(end)));

    private static string? Choose(string accepted)
    {
        if (!StringWithQualityHeaderValue.TryParseList([accepted], out var offers))
            return null;
        double QualityOf(string name) => offers.FirstOrDefault(o => o.Value == name) is { } offer ? offer.Quality ?? 1
            : name == "*" ? 0 : QualityOf("*");
        return s_encodings.Where(name => QualityOf(name) > 0).MaxBy(QualityOf);
    }

    private static string Text(MessageHead head, ReadOnlySpan<byte> name) =>
        Encoding.Latin1.GetString(head.Value(name)).ToLowerInvariant();
}
