using System.Text;
using Orchestrator.Http.Messages;
using Orchestrator.Http.Proxy;

namespace Orchestrator.Http.Options;

/// <summary>Answers the CORS preflights between the hosts of a preview. Browsers send them without a login, so they
/// must neither reach nor wake a replica. The program's own headers still decide whether a page may read an answer.
/// </summary>
internal static class PreviewPreflight
{
    private const string Prefix = "Access-Control-Allow-";

    /// <summary>Returns null for any other request.</summary>
    public static OwnAnswer? Answer(Request request, PreviewSite? preview)
    {
        var head = request.Head;
        var method = head.Value("access-control-request-method"u8);
        if (preview is null || !head.Method.SequenceEqual("OPTIONS"u8) || method.IsEmpty || !IsOwn(request, preview))
            return null;
        HeaderEdit[] headers =
        [
            HeaderEdit.Set(Prefix + "Origin", head.Value("origin"u8)), HeaderEdit.Set(Prefix + "Credentials", "true"),
            HeaderEdit.Set(Prefix + "Methods", method), HeaderEdit.Set("Vary", "Origin"),
            HeaderEdit.Set(Prefix + "Headers", head.Value("access-control-request-headers"u8)),
        ];
        return new OwnAnswer(200, [], [.. headers.Where(header => header.Value.Length > 0)]);
    }

    // Another port of the same host may belong to any stack.
    private static bool IsOwn(Request request, PreviewSite preview)
    {
        var port = Encoding.Latin1.GetString(request.Authority[request.Host.Length..]);
        return Encoding.Latin1.GetString(request.Head.Value("origin"u8)).Split("://") is ["http" or "https", var origin]
            && preview.Hosts.Any(host => host + port == origin);
    }
}
