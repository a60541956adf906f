using System.Globalization;
using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using Orchestrator.Execution;
using Orchestrator.Outside;

namespace Orchestrator.Oci.Registry;

/// <summary>Turns an error response into an exception with the registry's reason and a remedy.</summary>
internal static partial class RegistryRefusal
{
    private const int ReasonSizeMax = 1 << 16, HourSeconds = 3600;

    private static readonly TimeSpan s_reasonTimeout = TimeSpan.FromSeconds(5);

    public static async Task<RegistryException> OfAsync(
        RegistryPurpose purpose, HttpResponseMessage response, CancellationToken cancellation)
    {
        var (failure, words) = response.StatusCode switch
        {
            HttpStatusCode.NotFound => (RegistryFailure.NotFound, "not found:"),
            HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => (RegistryFailure.Unauthorized, "unauthorized:"),
            HttpStatusCode.ProxyAuthenticationRequired =>
                (RegistryFailure.Unreachable, "the proxy needs a valid login in HTTP_PROXY:"),
            _ => (RegistryFailure.BadAnswer, "the registry answered"),
        };
        var (reason, code) = await ReasonAsync(response, cancellation);
        var (wait, quota) = (RateLimitRule.AskedBy(response), QuotaOf(response, reason));
        var asked = wait is null ? "" : $"; it asks to wait for {wait.Value.TotalSeconds:0} s";
        var remedy = quota is null ? LoginRemedy(purpose, response)
            : $"; {quota}; {purpose.LoginCommand} raises this limit, and a mirror (--registry-mirror) avoids it";
        return new RegistryException(
            failure, purpose.Image, purpose.Blob, $"{words} {reason}{asked}{remedy}", response.StatusCode)
        {
            Code = code, RetryAfter = wait, IsQuotaUsedUp = quota is not null,
        };
    }

    /// <summary>Describes a token service's refusal of a login.</summary>
    public static async Task<RegistryException> OfLoginAsync(
        RegistryPurpose purpose, RegistryCredentials login, HttpResponseMessage response, CancellationToken stop)
    {
        var (reason, _) = await ReasonAsync(response, stop);
        var whose = login.Username.Length > 0 ? $" of {login.Username}" : "";
        var remedy = purpose.Access == RegistryAccess.Pull ? $"; renew it with {purpose.LoginCommand}" : "";
        return purpose.Fail(
            RegistryFailure.Unauthorized, $"unauthorized: the registry refuses the login{whose}: {reason}{remedy}",
            response.StatusCode);
    }

    // Many registries do not tell a missing repository from a private one.
    private static string LoginRemedy(RegistryPurpose purpose, HttpResponseMessage response)
    {
        if (purpose.Access != RegistryAccess.Pull || (int)response.StatusCode is not (401 or 403))
            return "";
        if (response.RequestMessage?.Headers.Authorization?.Scheme == "Basic")
            return $"; if the login has expired, renew it with {purpose.LoginCommand}";
        return response.Headers.WwwAuthenticate.Count == 0 ? ""
            : $"; the repository does not exist, or needs {purpose.LoginCommand}";
    }

    // Docker Hub also limits bursts of requests. Only its limit of pulls has these headers or words.
    private static string? QuotaOf(HttpResponseMessage response, string reason)
    {
        if (response.StatusCode != HttpStatusCode.TooManyRequests)
            return null;
        if (WindowOf(response, "ratelimit-limit") is (var pulls, >= HourSeconds and var seconds)
            && WindowOf(response, "ratelimit-remaining") is not ( > 0, _))
            return $"it allows {pulls} pulls in {seconds / HourSeconds} h";
        return reason.Contains("pull rate limit", StringComparison.Ordinal) ? "it limits the pulls for hours" : null;
    }

    private static (int Count, int Seconds)? WindowOf(HttpResponseMessage response, string header) =>
        response.Headers.TryGetValues(header, out var values) && Window().Match(values.First()) is { Success: true } at
            ? (Number(at.Groups[1]), Number(at.Groups[2])) : null;

    private static int Number(Group digits) => int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);

    /// <summary>Returns the first error in the distribution API's error document, or else the status line.</summary>
    private static async Task<(string Reason, string? Code)> ReasonAsync(HttpResponseMessage response,
        CancellationToken cancellation)
    {
        var line = $"{(int)response.StatusCode} {response.ReasonPhrase}";
        using var limit = new TimeLimit(s_reasonTimeout, cancellation);
        try
        {
            await using var body = await response.Content.ReadAsStreamAsync(limit.Token);
            var content = new byte[ReasonSizeMax];
            var length = await body.ReadAtLeastAsync(content, content.Length, throwOnEndOfStream: false, limit.Token);
            using var document = JsonDocument.Parse(content.AsMemory(0, length));
            if (document.RootElement.TryGetProperty("details", out var details))
                return ($"{line} ({details})", null);
            return document.RootElement.TryGetProperty("errors", out var errors) && errors.ValueKind == JsonValueKind.Array && errors.GetArrayLength() > 0
                ? ($"{line} ({Text(errors[0], "code")}: {Text(errors[0], "message")})", Text(errors[0], "code"))
                : (line, null);
        }
        catch (Exception e) when (e is JsonException or HttpRequestException or IOException or InvalidOperationException
            || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return (line, null);
        }
    }

    private static string Text(JsonElement error, string name) => error.TryGetProperty(name, out var value) ? value.ToString() : "?";

    [GeneratedRegex("^([0-9]{1,9}); ?w=([0-9]{1,9})")]
    private static partial Regex Window();
}
