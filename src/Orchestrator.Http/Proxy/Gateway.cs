using System.Text;
using Orchestrator.Model.Routes;

namespace Orchestrator.Http.Proxy;

/// <summary>
/// The state that all client connections of a node share: the current HTTP routes, and the node's own responses. While
/// a certificate is ordered, <paramref name="challenge"/> returns the answer to the ACME authority for a token, or null
/// if the token is unknown.
/// </summary>
internal sealed class Gateway(
    Func<RouteTable<HttpBackend>> routes, Func<string, CancellationToken, Task<string?>> challenge,
        RequestRecords records,
    HttpSettings settings)
{
    private const string Challenges = "/.well-known/acme-challenge/", OwnPaths = "/.well-known/orc";

    public RequestRecords Records => records;

    public HttpSettings Settings => settings;

    /// <summary>The port with TLS to which clients without TLS are redirected.</summary>
    public Func<int> TlsPort { get; init; } = () => HttpRoutes.TlsPort;

    /// <summary>The value of the header Alt-Svc, which offers HTTP/3 to clients with TLS; empty for none.</summary>
    public Func<byte[]> Invitation { get; init; } = () => [];

    public RouteTable<HttpBackend> Routes => routes();

    public required Readiness Readiness { get; init; }

    /// <summary>Returns the answer to the check of a load balancer, or null for any other request. A route that names
    /// the path itself keeps it.</summary>
    public OwnAnswer? AnswerCheck(Request request, Destination<HttpBackend>? destination) =>
        request.Path.SequenceEqual(Readiness.Path)
        && destination?.Route.Path.StartsWith(OwnPaths, StringComparison.Ordinal) != true ? Readiness.Answer() : null;

    /// <summary>
    /// Returns the node's own response, such as a redirect or an error. Returns null if a replica must answer.
    /// <paramref name="isTls"/> is true if the client used TLS, with this node or with a trusted proxy.
    /// </summary>
    public ValueTask<OwnAnswer?> AnswerAsync(Request request, Destination<HttpBackend>? destination, bool isTls) =>
        !isTls && request.Path.StartsWith(Challenges) && routes().IsOrdered(request.Host.ToString())
            ? AnswerChallengeAsync(request, destination)
                : new ValueTask<OwnAnswer?>(Refuse(request, destination, isTls));

    // If the cluster does not know the token, the request is passed to the service, because the service may order its
    // own certificates.
    private async ValueTask<OwnAnswer?> AnswerChallengeAsync(Request request, Destination<HttpBackend>? destination) =>
        await challenge(request.Path[Challenges.Length..].ToString(), default) is { } proof
            ? OwnAnswer.Text(200, proof) : Refuse(request, destination, isTls: false);

    private OwnAnswer? Refuse(Request request, Destination<HttpBackend>? destination, bool isTls)
    {
        if (destination is null)
            return OwnAnswer.Because(404,
                $"no route for {request.Host}{Encoding.Latin1.GetString(PathOf(request.Target))}");
        if (isTls || !destination.Route.HasTls())
            return null;
        if (destination.Route.CertificateVersion.Length == 0)
            return OwnAnswer.Because(503,
                $"the certificate for {request.Host} has been ordered and has not arrived yet");
        var port = TlsPort() == HttpRoutes.TlsPort ? "" : $":{TlsPort()}";
        return OwnAnswer.Redirect($"https://{request.Host}{port}{Encoding.Latin1.GetString(request.Target)}");
    }

    private static ReadOnlySpan<byte> PathOf(ReadOnlySpan<byte> target) =>
        target.IndexOf((byte)'?') is >= 0 and var end ? target[..end] : target;
}
