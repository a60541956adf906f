using Amazon.Runtime;
using Orchestrator.Model;

namespace Orchestrator.Control.S3;

/// <summary>Turns the errors of the SDK into one line for users, and tells which are worth another attempt.</summary>
internal static class S3Refusals
{
    public const string WrongForm = "in a form that S3 does not have";

    private const int MaxMessageLength = 300, MinSecretLength = 8;

    private static readonly string[] TransientCodes =
        ["RequestTimeout", "InternalError", "SlowDown", "ServiceUnavailable"];

    public static IOException Of(AmazonServiceException error, S3Server server)
    {
        var status = (int)error.StatusCode;
        var said = error is AmazonUnmarshallingException ? WrongForm : Quote(error);
        var message = ShortText.Line(
            $"the S3 server answered {status} {Hide(said, server)}".TrimEnd(), MaxMessageLength);
        return status is 408 or 429 or (>= 500 and not 501) || TransientCodes.Contains(error.ErrorCode)
            ? new S3TransientException(message, hasAnswered: true)
            : new S3RefusedException(message, error.StatusCode, error.ErrorCode);
    }

    // The SDK makes up a code and a message if the server sends none. That message has the whole body of the answer.
    private static string Quote(AmazonServiceException error) =>
        !error.Message.StartsWith("Error making request with", StringComparison.Ordinal)
            ? $"{error.ErrorCode}: {error.Message}"
            : error.ErrorCode == error.StatusCode.ToString() ? "" : error.ErrorCode;

    // Some servers repeat the key in their errors. A short one stays, because it could be an ordinary word.
    private static string Hide(string text, S3Server server) =>
        new[] { server.SessionToken, server.SecretKey, server.AccessKey }
            .Where(secret => secret.Length >= MinSecretLength).OrderByDescending(secret => secret.Length)
            .Aggregate(text, (rest, secret) => rest.Replace(secret, "***", StringComparison.Ordinal));
}
