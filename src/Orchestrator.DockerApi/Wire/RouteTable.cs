using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Orchestrator.DockerApi.Wire;

/// <summary>Finds the route of a request, checks the caller's rights, and reports failures as Docker does.</summary>
internal sealed class RouteTable(IReadOnlyList<ApiRoute> routes, ILogger logger)
{
    public async Task HandleAsync(HttpContext http)
    {
        var (plain, headers) = (new DockerCall(http), http.Response.Headers);
        (headers["Api-Version"], headers["Ostype"]) = ($"{ApiVersions.Newest}", "linux");
        // The CLI hides `docker checkpoint` without this header.
        headers["Docker-Experimental"] = "true";
        var work = RouteAsync(http, plain.Connection);
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        plain.Connection.UsedRights = null;
        if (plain.Connection.IsHijacked || plain.Left.IsCancellationRequested)
            http.Abort();
        else if (!work.IsCompletedSuccessfully)
            await ReportAsync(plain, work.Exception?.InnerException ?? new OperationCanceledException());
    }

    private async Task RouteAsync(HttpContext http, ClientConnection connection)
    {
        var (minor, path) = ApiVersions.Split(http.Request.Path.Value ?? "");
        var request =
            $"{http.Request.Method} {path.TrimEnd('/').Replace("%2F", "/", StringComparison.OrdinalIgnoreCase)}";
        var route = routes.FirstOrDefault(route => route.Match(request) is not null)
            ?? throw DockerException.NotFound("page not found");
        var rights = connection.UsedRights = await connection.FindRightsAsync();
        rights.Demand(route.Access, request);
        await route.Handle(new(http) { Name = route.Match(request)!, Minor = minor, Rights = rights });
    }

    private async Task ReportAsync(DockerCall call, Exception failure)
    {
        if (DockerException.Of(failure) is not { } refusal)
        {
            logger.LogError(failure, "Docker API: {Method} {Path} failed", call.Request.Method, call.Request.Path);
            refusal = new(HttpStatusCode.InternalServerError, failure.Message);
        }
        if (!call.Response.HasStarted)
            await call.AnswerAsync(Json.One("message", refusal.Message), refusal.Status);
        else if (call.Request.Method == HttpMethods.Post && call.Response.ContentType == DockerCall.JsonType)
            await call.SendErrorAsync(refusal.Message);
        else
            call.Request.HttpContext.Abort();
    }
}
