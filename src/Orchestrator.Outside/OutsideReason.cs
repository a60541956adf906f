using System.Text;
using Orchestrator.Execution;

namespace Orchestrator.Outside;

/// <summary>Finds the words for a failed call.</summary>
public static class OutsideReason
{
    private const int BytesMost = 4096, CharactersMost = 200, SecretLeast = 8;
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    /// <summary>Returns the cause of a failure. For TLS, .NET has it only in an inner exception.</summary>
    public static string Of(Exception failure) =>
        failure is HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError }
            ? $"TLS failed: {failure.GetBaseException().Message}"
            : failure.Message;

    /// <summary>Returns the status of an answer, and the start of its body unless that is a page or a file.</summary>
    public static async Task<string> OfAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        var status = $"{(int)answer.StatusCode} {answer.ReasonPhrase}";
        if (answer.Content.Headers.ContentType?.MediaType is not (null or "text/plain" or "application/json"))
            return status;
        var text = WithoutSecrets(await ReadStartAsync(answer, cancellation), answer.RequestMessage);
        var line = string.Concat(text.Take(CharactersMost).Select(c => char.IsControl(c) ? ' ' : c)).Trim();
        return line.Length == 0 ? status : $"{status}: {line}";
    }

    // The address of a webhook or a signed download is a secret, and servers repeat it in their errors.
    private static string WithoutSecrets(string text, HttpRequestMessage? request)
    {
        var parts = (request?.RequestUri?.PathAndQuery ?? "").Split('/', '?', '&', '=', ':', '.');
        // A short value is hidden only together with its name, because it could be an ordinary word.
        foreach (var pair in (request?.RequestUri?.Query ?? "").Split('?', '&').Where(pair => pair.Contains('=')))
            text = text.Replace(pair, $"{pair.Split('=')[0]}=...", StringComparison.Ordinal);
        return parts.Concat(parts.Select(Uri.UnescapeDataString)).Append(request?.Headers.Authorization?.Parameter)
            .OfType<string>().Where(part => part.Length >= SecretLeast).OrderByDescending(part => part.Length)
            .Aggregate(text, (rest, part) => rest.Replace(part, "...", StringComparison.Ordinal));
    }

    private static async Task<string> ReadStartAsync(HttpResponseMessage answer, CancellationToken cancellation)
    {
        using var limit = new TimeLimit(s_patience, cancellation);
        try
        {
            var (body, start) = (await answer.Content.ReadAsStreamAsync(limit.Token), new byte[BytesMost]);
            var length = await body.ReadAtLeastAsync(start, BytesMost, throwOnEndOfStream: false, limit.Token);
            return Encoding.UTF8.GetString(start, 0, length);
        }
        catch (Exception e) when (e is IOException or HttpRequestException
            || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return "";
        }
    }
}
