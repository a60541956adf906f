using System.Text;
using Microsoft.AspNetCore.Http;

namespace Orchestrator.Tests.Oci;

/// <summary>Makes a registry refuse requests as Docker Hub does. It needs a token even for public images, never admits
/// that a repository is missing, and counts each GET of a manifest as a pull.</summary>
internal sealed class DockerHubMock
{
    public const string Repository = "library/app", User = "ada", Password = "right";
    private const string Token = "token-for-" + Repository, EmptyToken = "token-for-nothing";
    private readonly FaultyRegistry _registry;

    public DockerHubMock(FaultyRegistry registry) => (_registry, registry.Fault) = (registry, RefuseAsync);

    public int PullsLeft { get; set; } = 100;

    private async Task<bool> RefuseAsync(HttpContext context)
    {
        var refusal = context.Request.Path == "/token" ? IssueToken(context.Request) : Guard(context);
        if (refusal is not null)
            await refusal.ExecuteAsync(context);
        return refusal is not null;
    }

    private static IResult IssueToken(HttpRequest request)
    {
        var right = "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:{Password}"));
        if (request.Headers.Authorization is [{ } login] && login != right)
            return Results.Json(new { details = "incorrect username or password" }, statusCode: 401);
        var isKnown = request.Query["service"] == "hub" && request.Query["scope"] == $"repository:{Repository}:pull";
        return Results.Json(new { token = isKnown ? Token : EmptyToken, expires_in = 300 });
    }

    private IResult? Guard(HttpContext context)
    {
        var (path, shown) = (context.Request.Path.Value!, context.Request.Headers.Authorization);
        var repository = string.Join('/', path.Split('/')[2..^2]);
        if (shown != $"Bearer {Token}" || repository != Repository)
        {
            context.Response.Headers.WWWAuthenticate =
                $"Bearer realm=\"http://{_registry.Address}/token\",service=\"hub\","
                + $"scope=\"repository:{repository}:pull\"" + (shown.Count > 0 ? ",error=\"insufficient_scope\"" : "");
            return Error(401, "UNAUTHORIZED", "authentication required");
        }
        return path.Contains("/manifests/", StringComparison.Ordinal) ? Count(context) : null;
    }

    private IResult? Count(HttpContext context)
    {
        context.Response.Headers["ratelimit-limit"] = "100;w=21600";
        context.Response.Headers["ratelimit-remaining"] = $"{PullsLeft};w=21600";
        if (PullsLeft == 0)
            return Error(429, "TOOMANYREQUESTS", "You have reached your unauthenticated pull rate limit.");
        PullsLeft -= HttpMethods.IsGet(context.Request.Method) ? 1 : 0;
        return null;
    }

    private static IResult Error(int status, string code, string message) =>
        Results.Json(new { errors = new[] { new { code, message } } }, statusCode: status);
}
