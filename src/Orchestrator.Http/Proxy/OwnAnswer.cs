using System.Net;
using System.Text;
using Orchestrator.Http.Messages;

namespace Orchestrator.Http.Proxy;

/// <summary>A response that does not come from a replica of the route, such as a redirect or an error.</summary>
internal sealed record OwnAnswer(int Status, byte[] Body, params HeaderEdit[] Headers)
{
    private static readonly HeaderEdit s_text = HeaderEdit.Set("Content-Type", "text/plain; charset=utf-8");

    // The response of a service for forward_auth is passed on by this class too, and must stay as it is.
    private bool IsOutage { get; init; }

    public static OwnAnswer Text(int status, string text, params HeaderEdit[] headers) =>
        new(status, Encoding.UTF8.GetBytes(text), [s_text, .. headers]);

    /// <summary>Makes an error response. <paramref name="retryAfter"/> is in seconds; 0 leaves it out.</summary>
    public static OwnAnswer Because(int status, string sentence, long retryAfter = 0)
    {
        HeaderEdit[] headers = retryAfter > 0 ? [HeaderEdit.Set("Retry-After", $"{retryAfter}")] : [];
        return Text(status, $"{status}: {sentence}\n", headers) with { IsOutage = status is >= 502 and <= 504 };
    }

    public static OwnAnswer Redirect(string location, int status = 308) =>
        new(status, [], HeaderEdit.Set("Location", Encoding.Latin1.GetBytes(location)));

    public byte[] BodyFor(Request request) => request.IsHead ? [] : ChooseFor(request).Body;

    /// <summary>Returns the status and the headers, with the changes that the request's route makes.</summary>
    public MessageHead HeadFor(Request request)
    {
        var (writer, head, sent) = (new ByteWriter(), new MessageHead(), ChooseFor(request));
        writer.WriteLatin1($"HTTP/1.1 {Status} {Reason(Status)}\r\nContent-Length: {sent.Body.Length}\r\n");
        foreach (var header in sent.Headers)
            writer.WriteHeader(header.Name, header.Value);
        writer.Write("\r\n"u8);
        HeadParser.ParseResponse(head, writer.Written.ToArray(), 0, writer.Length);
        writer.Release();
        request.Edits?.Change(head);
        return head;
    }

    /// <summary>Writes the whole response for an HTTP/1 client.</summary>
    /// <returns>The size of the body in bytes.</returns>
    public int Write(ByteWriter writer, Request request)
    {
        ResponseWriter.Write(writer, HeadFor(request), default, request.KeepAlive, request.Head.Minor == 0, default);
        var body = BodyFor(request);
        writer.Write(body);
        return body.Length;
    }

    private OwnAnswer ChooseFor(Request request) =>
        IsOutage && OutagePage.IsWantedBy(request) ? OutagePage.Of(this, request.Edits?.ErrorPage) : this;

    private static string Reason(int status) => status switch
    {
        200 => "OK",
        414 => "URI Too Long",
        431 => "Request Header Fields Too Large",
        _ => string.Concat(((HttpStatusCode)status).ToString().Select((c, i) =>
            i > 0 && char.IsUpper(c) ? $" {c}" : $"{c}")),
    };
}
