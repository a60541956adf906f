using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Orchestrator.Tests.Http;

/// <summary>Reports each request in the headers of its answer. The query chooses the size and type of the body. At
/// /verify, it is a service for forward authentication.</summary>
internal static class EchoReplica
{
    public const string Prefix = "seen-";

    public static string Text(int size) => string.Concat(Enumerable.Range(0, size).Select(i => (char)('a' + (i % 23))));

    public static async Task AnswerAsync(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body);
        foreach (var (name, value) in request.Headers)
            response.Headers[Prefix + name] = value;
        response.Headers[Prefix + "target"] = context.Features.Get<IHttpRequestFeature>()!.RawTarget;
        response.Headers[Prefix + "body"] = $"{body.Length}";
        response.Headers[Prefix + "replica"] = $"{context.Connection.LocalIpAddress}";
        response.Headers[Prefix + "protocol"] = $"{request.Scheme} {request.Protocol}";
        if (request.Path == "/verify")
            Verify(request, response);
        response.ContentType = request.Query["type"].FirstOrDefault() ?? "text/plain";
        var text = Text(int.TryParse(request.Query["size"], out var size) ? size : 2);
        response.ContentLength = request.Query.ContainsKey("chunked") ? null : text.Length;
        await response.WriteAsync(text);
    }

    private static void Verify(HttpRequest request, HttpResponse response)
    {
        if (request.Headers.Cookie == "session=known")
            response.Headers["Remote-User"] = "ops";
        else if (request.Headers.Cookie != "session=guest")
            response.Redirect("https://login.example.com/");
    }
}
