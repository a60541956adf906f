using System.Net;

namespace Orchestrator.Control.S3;

/// <summary>An answer of an S3 server that another attempt would not change.</summary>
internal sealed class S3RefusedException(string message, HttpStatusCode status, string? code) : IOException(message)
{
    public HttpStatusCode Status => status;

    /// <summary>The name that S3 has for the error, such as "NoSuchUpload".</summary>
    public string? Code => code;
}
