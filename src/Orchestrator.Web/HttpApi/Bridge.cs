using System.Net.WebSockets;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.Model;

namespace Orchestrator.Web.HttpApi;

/// <summary>Finds the gRPC method for a request, and turns refusals into JSON.</summary>
internal sealed class Bridge(CallInvoker server, WebSettings settings, HookFront hooks)
{
    public const string DescriptionPath = "/v1/openapi.json";

    private readonly Dictionary<string, ApiMethod> _methods =
        ApiMethod.Find(settings.Methods, ApiMethod.Compiled).ToDictionary(method => method.Path);
    private readonly Lazy<string> _description = new(() => OpenApiFile.Write(settings.Methods));

    public async Task HandleAsync(HttpContext context)
    {
        var response = context.Response;
        (response.Headers.CacheControl, response.Headers.XContentTypeOptions) = ("no-store", "nosniff");
        try
        {
            await AnswerAsync(context);
        }
        catch (Exception e) when (ApiException.From(e) is { } refusal && !response.HasStarted)
        {
            response.StatusCode = refusal.HttpStatus;
            response.Headers.WWWAuthenticate = refusal.HttpStatus == 401 ? "Bearer" : null;
            await WriteAsync(response, JsonMessages.Format(refusal.ToJson()));
        }
        catch (Exception e) when (context.RequestAborted.IsCancellationRequested
            || e is IOException or WebSocketException or OperationCanceledException)
        {
            context.Abort();
        }
    }

    public static Task WriteAsync(HttpResponse response, string json)
    {
        response.ContentType = "application/json";
        return response.WriteAsync(json + "\n");
    }

    private Task AnswerAsync(HttpContext context)
    {
        if (HookFront.IsHook(context.Request))
            return hooks.HandleAsync(context);
        return context.Request.Path == DescriptionPath ? WriteAsync(context.Response, _description.Value)
            : new BridgedCall(context, Find(context), server, settings.FrontKey).RunAsync();
    }

    private ApiMethod Find(HttpContext context)
    {
        if (IsCrossSite(context.Request))
            throw new ApiException(403, StatusCode.PermissionDenied, "requests from pages of other sites are refused");
        if (!_methods.TryGetValue(context.Request.Path.Value ?? "", out var method))
            throw new ApiException(404, StatusCode.NotFound, $"there is no such method; {DescriptionPath} lists them");
        // The arguments of a login must not be in a URL, which proxies write to their logs.
        var allowed = method.Row is { OnlyReads: true, Needs.Length: > 0 } ? "GET, POST" : "POST";
        if (context.WebSockets.IsWebSocketRequest ? method.Descriptor.IsClientStreaming
            : allowed.Split(", ").Contains(context.Request.Method))
            return method;
        context.Response.Headers.Allow = allowed;
        throw ApiException.Invalid($"{method.Path} accepts only {allowed}", 405);
    }

    // Browsers send the first header with most requests, and it stays right behind a proxy.
    private static bool IsCrossSite(HttpRequest request) => request.Headers["Sec-Fetch-Site"] is [var site]
        ? site is not ("same-origin" or "none")
        : request.Headers.Origin is [{ } origin, ..]
            && !origin.EndsWith($"://{request.Host}", StringComparison.OrdinalIgnoreCase);
}
