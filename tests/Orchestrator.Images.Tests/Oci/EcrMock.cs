using System.Text;
using Microsoft.AspNetCore.Http;

namespace Orchestrator.Tests.Oci;

/// <summary>Makes a registry refuse requests as Amazon's ECR does. It answers an expired password with 403, and names
/// no time when it limits the rate.</summary>
internal sealed class EcrMock
{
    public const string User = "AWS";
    private int _limited;

    public EcrMock(FaultyRegistry registry) => registry.Fault = RefuseAsync;

    /// <summary>The only password that has not expired.</summary>
    public string Password { get; set; } = "first";

    /// <summary>Refuses this many of the next requests that have a login.</summary>
    public void Limit(int requests) => _limited = requests;

    private async Task<bool> RefuseAsync(HttpContext context)
    {
        var refusal = Guard(context);
        if (refusal is not null)
            await refusal.ExecuteAsync(context);
        return refusal is not null;
    }

    private IResult? Guard(HttpContext context)
    {
        if (context.Request.Headers.Authorization is not [{ } shown])
        {
            context.Response.Headers.WWWAuthenticate = "Basic realm=\"https://ecr/\",service=\"ecr.amazonaws.com\"";
            return Results.Text("Not Authorized", statusCode: 401);
        }
        if (shown != "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{User}:{Password}")))
            return Error(403, "DENIED", "Your authorization token has expired. Reauthenticate and try again.");
        return Interlocked.Decrement(ref _limited) >= 0 ? Error(429, "TOOMANYREQUESTS", "Rate exceeded") : null;
    }

    private static IResult Error(int status, string code, string message) =>
        Results.Json(new { errors = new[] { new { code, message } } }, statusCode: status);
}
