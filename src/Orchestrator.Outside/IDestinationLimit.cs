using System.Net;

namespace Orchestrator.Outside;

/// <summary>Limits the servers that a client may call. Both methods refuse with an
/// <see cref="HttpRequestException"/>.</summary>
public interface IDestinationLimit
{
    /// <summary>Returns the allowed addresses of a server. The caller must connect to no other.</summary>
    Task<IPAddress[]> ResolveAsync(string host, int port, CancellationToken cancellation);

    /// <summary>Checks a server whose address another machine chooses, such as a proxy.</summary>
    Task CheckRelayedAsync(string host, int port, CancellationToken cancellation);
}
