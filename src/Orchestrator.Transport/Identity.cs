namespace Orchestrator.Transport;

/// <summary>
/// The certificate and key of this process, and the directory in which they are stored. Each TLS handshake reads <see
/// cref="Current"/>, so a renewal needs no restart.
/// </summary>
public sealed class Identity(Credentials credentials, string? directory = null)
{
    private readonly Lock _lock = new();
    private volatile Credentials _current = credentials;

    public Credentials Current => _current;

    /// <summary>
    /// The name of the CA that has signed the present certificate. If it changes, clients must open new connections,
    /// because servers will refuse those that began with a certificate of the old CA.
    /// </summary>
    public string Issuer => _current.Certificate.Issuer;

    public static Identity Load(string directory) => new(Credentials.Load(directory), directory);

    public void Replace(Credentials renewed)
    {
        lock (_lock)
        {
            if (directory is not null)
                renewed.Save(directory);
            _current = renewed;
        }
    }
}
