using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Control.Calls;

/// <summary>
/// The caller of a request. It is known from its certificate, or from the headers of the server that forwarded the
/// request.
/// </summary>
internal sealed record Caller(Role? Role, string Id, bool IsForwarded, EndPoint Peer)
{
    public const string RoleHeader = "x-orc-role", IdHeader = "x-orc-id", UntilHeader = "x-orc-until",
        SerialHeader = "x-orc-serial";

    /// <summary>The expiry date of the caller's certificate.</summary>
    public DateTimeOffset Until { get; private init; }

    /// <summary>
    /// The serial number of the caller's certificate in hexadecimal digits. It is empty if the caller has no valid
    /// certificate, or if a server of an earlier release has forwarded the call.
    /// </summary>
    public string Serial { get; private init; } = "";

    /// <summary>
    /// True if the caller has shown an expired certificate of a node. Such a caller has no role, but it may renew the
    /// certificate, or join again and keep its node id.
    /// </summary>
    public bool IsFormerNode => Role is null && Id.Length > 0;

    public static Caller Of(HttpContext context, Credentials mine)
    {
        var peer = new IPEndPoint(context.Connection.RemoteIpAddress ?? IPAddress.None, context.Connection.RemotePort);
        var (headers, certificate) = (context.Request.Headers, context.Connection.ClientCertificate);
        var serial = certificate?.SerialNumber ?? "";
        if (mine.Verify(certificate) is not { } subject)
            return new Caller(null, FormerNode(certificate, mine), false, peer)
            {
                Until = End(certificate),
                Serial = serial,
            };
        // Only servers forward calls, so only they may name another caller in the headers.
        return subject.Role == Transport.Role.Server && headers.TryGetValue(RoleHeader, out var role)
            ? new Caller(RoleNames.Parse(role), headers[IdHeader].ToString(), true, peer)
            {
                Until = Parse(headers[UntilHeader]),
                Serial = headers[SerialHeader].ToString(),
            }
            : new Caller(subject.Role, subject.Id, false, peer) { Until = End(certificate), Serial = serial };
    }

    /// <summary>
    /// Returns the caller without its role, because its certificate was revoked. A node's certificate still proves its
    /// id, so the node keeps this id if it joins again.
    /// </summary>
    public Caller WithoutRole() => this with { Role = null, Id = Role is null or Transport.Role.Agent ? Id : "" };

    /// <summary>The caller as the author of a change.</summary>
    public Actor Actor => new()
    {
        Kind = Role switch
        {
            Transport.Role.Admin => ActorKind.ActorPerson,
            Transport.Role.Server => ActorKind.ActorServer,
            Transport.Role.Agent => ActorKind.ActorAgent,
            _ => IsFormerNode ? ActorKind.ActorAgent : ActorKind.ActorUnknown,
        },
        Name = Id,
    };

    public static Caller Of(HttpContext context) => (Caller)context.Items[typeof(Caller)]!;

    public static Caller Of(ServerCallContext context) => Of(context.GetHttpContext());

    public void AttachTo(HttpContext context) => context.Items[typeof(Caller)] = this;

    /// <summary>Returns the headers by which a server tells another one who the caller is.</summary>
    public IEnumerable<(string Name, string Value)> ToHeaders() =>
    [
        (RoleHeader, Role?.Name() ?? ""),
        (IdHeader, Id),
        (UntilHeader, Until.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture)),
        (SerialHeader, Serial),
    ];

    private static string FormerNode(X509Certificate2? certificate, Credentials mine) =>
        PeerVerification.Former(certificate, mine.Trusted) is { Role: Transport.Role.Agent } node ? node.Id : "";

    private static DateTimeOffset End(X509Certificate2? certificate) =>
        certificate?.NotAfter.ToUniversalTime() ?? default(DateTimeOffset);

    // Servers of earlier versions do not send the header with the expiry date. They forward only calls with valid
    // certificates, so the date is not needed.
    private static DateTimeOffset Parse(string? until) =>
        long.TryParse(until, NumberStyles.None, CultureInfo.InvariantCulture, out var ms)
            ? DateTimeOffset.FromUnixTimeMilliseconds(ms)
            : DateTimeOffset.MaxValue;
}
