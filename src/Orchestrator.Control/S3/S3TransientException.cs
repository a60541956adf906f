namespace Orchestrator.Control.S3;

/// <summary>A failure of a request to an S3 server that may not happen again.</summary>
internal sealed class S3TransientException(string message, bool hasAnswered) : IOException(message)
{
    /// <summary>False if the connection has failed or was silent.</summary>
    public bool HasAnswered => hasAnswered;
}
