using System.Net;

namespace Orchestrator.Oci.Registry;

public enum RegistryFailure
{
    /// <summary>The registry does not have the repository, manifest or blob.</summary>
    NotFound,

    /// <summary>Credentials are missing, wrong, or not enough.</summary>
    Unauthorized,

    /// <summary>There was no complete answer: refused connection, unknown host, failed TLS, timeout or lost
    /// connection.</summary>
    Unreachable,

    /// <summary>The received content does not match its digest.</summary>
    DigestMismatch,

    /// <summary>The image does not have the platform, or its content is of an unsupported type.</summary>
    Unsupported,

    /// <summary>The registry answered with another error, or with an invalid response.</summary>
    BadAnswer,
}

/// <summary>A request to a registry failed. The message names the registry, the repository, the reference or blob, and
/// the cause.</summary>
public sealed class RegistryException : Exception
{
    private readonly string _cause;

    public RegistryException(RegistryFailure failure, ImageReference image, Digest? blob, string cause, HttpStatusCode? status = null, Exception? inner = null)
        : base($"{(blob is null ? "image" : $"blob {blob} of image")} {image}: {cause}", inner) =>
        (Failure, Image, Blob, Status, _cause) = (failure, image, blob, status, cause);

    public RegistryFailure Failure { get; }

    public ImageReference Image { get; }

    /// <summary>The requested blob; null for a manifest.</summary>
    public Digest? Blob { get; }

    public HttpStatusCode? Status { get; }

    /// <summary>The error code of the registry, such as MANIFEST_UNKNOWN. Null: there was no answer, or it came from
    /// another program such as a proxy.</summary>
    public string? Code { get; init; }

    /// <summary>The time that the registry asks to wait before the next request; null: it names none.</summary>
    public TimeSpan? RetryAfter { get; init; }

    /// <summary>True if the registry limits the pulls for hours, so that waiting is of no use.</summary>
    public bool IsQuotaUsedUp { get; init; }

    /// <summary>The time of the failure, as a timestamp of the system's clock.</summary>
    internal long Timestamp { get; } = TimeProvider.System.GetTimestamp();

    /// <summary>Returns the same failure with a longer message, which first names an earlier cause, such as the failure
    /// of a mirror.</summary>
    public RegistryException After(string cause) => new(Failure, Image, Blob, $"{cause}; {_cause}", Status, this)
    {
        Code = Code, RetryAfter = RetryAfter, IsQuotaUsedUp = IsQuotaUsedUp,
    };

    /// <summary>True if the registry confirms that it does not have the image, or that the image does not support the
    /// platform.</summary>
    public bool IsMissing =>
        Failure == RegistryFailure.Unsupported || (Failure == RegistryFailure.NotFound && Code is not null);

    /// <summary>True if the same request may succeed later.</summary>
    public bool IsTransient =>
        Failure == RegistryFailure.Unreachable || (int?)Status is 408 or 429 or >= 500 and not 501;
}
