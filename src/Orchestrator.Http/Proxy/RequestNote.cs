using System.Net;

namespace Orchestrator.Http.Proxy;

/// <summary>
/// Describes an answered request for the access log and the metrics. The texts are bytes as the client sent them.
/// </summary>
internal readonly ref struct RequestNote
{
    public required IPAddress? Client { get; init; }

    /// <summary>The first line, for example "GET /cart HTTP/1.1".</summary>
    public required ReadOnlySpan<byte> Line { get; init; }

    public ReadOnlySpan<byte> Referer { get; init; }

    public ReadOnlySpan<byte> UserAgent { get; init; }

    public ReadOnlySpan<char> Host { get; init; }

    public required int Status { get; init; }

    /// <summary>The size of the response's body in bytes.</summary>
    public long Sent { get; init; }

    /// <summary>The id of the service; empty if no route matched.</summary>
    public string Service => Destination?.ServiceId ?? "";

    public Destination<HttpBackend>? Destination { get; init; }

    /// <summary>The number of times that a replica was chosen for the request; 0 if the node answered itself.</summary>
    public int Attempts { get; init; }

    /// <summary>The last replica that was chosen for the request; null if there was none.</summary>
    public HttpBackend? Backend { get; init; }

    /// <summary>The time between the arrival of the request's headers and the end of the response.</summary>
    public TimeSpan Took { get; init; }
}
