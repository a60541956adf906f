using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Orchestrator.Transport;

namespace Orchestrator.Control.Calls;

/// <summary>
/// The caller of a request. It is known from its certificate or token, or from the headers of the server that
/// forwarded the request.
/// </summary>
internal sealed record Caller(Role? Role, string Id, bool IsForwarded, EndPoint Peer)
{
    public const string RoleHeader = "x-orc-role", IdHeader = "x-orc-id", UntilHeader = "x-orc-until",
        SerialHeader = "x-orc-serial";

    /// <summary>The expiry date of the caller's certificate.</summary>
    public DateTimeOffset Until { get; private init; }

    /// <summary>
    /// The serial number of the caller's certificate in hexadecimal digits. It is empty if the caller has no valid
    /// certificate.
    /// </summary>
    public string Serial { get; private init; } = "";

    /// <summary>
    /// True if the caller has shown an expired certificate of a node. Such a caller has no role, but it may renew the
    /// certificate, or join again and keep its node id.
    /// </summary>
    public bool IsFormerNode => Role is null && Id.Length > 0;

    /// <summary>The address of the client, also if a follower or the HTTP API has passed the call on.</summary>
    public string Address { get; init; } = "";

    /// <summary>The session or token of a caller without a certificate.</summary>
    public Login? Login { get; init; }

    public Rights Rights
    {
        get => Role == Transport.Role.Admin ? Rights.All : field ?? Rights.None;
        init;
    }

    /// <summary>The stack for which the call was admitted; empty if it concerns no single one.</summary>
    public string Stack { get; init; } = "";

    /// <summary>Tells which stacks the call may work on. Null means all.</summary>
    public Func<string, bool>? Reaches { get; init; }

    /// <summary>True if the request itself calls its preview untrusted. The state knows that only after an apply.
    /// </summary>
    public bool Distrusts { get; init; }

    /// <summary>True if the caller accepts the state of a follower.</summary>
    public bool AcceptsStale { get; init; }

    /// <summary>The name in audit records. It is empty for a stranger.</summary>
    public string Name
    {
        get => field ?? (Login is not null ? AccountRecords.NameOf(Login)
            : Role is { } role ? $"{(role == Transport.Role.Admin ? "context" : role.Name())}:{Id}" : "");
        init;
    }

    /// <summary>Returns the record by which <see cref="Maker"/> later finds the caller's rights.</summary>
    public Login AsMaker(ClusterState state)
    {
        if (Login is not { } login)
            return new Login
            {
                Kind = LoginKind.Context, Name = Id, Origin = Serial, Grants = { Rights.Grants },
                OriginExpiresMs = Until.ToUnixTimeMilliseconds(),
            };
        var accounts = state.Accounts;
        var maker = new Login(login) { Hash = ByteString.Empty, Maker = null };
        if (login.Kind == LoginKind.Password)
            maker.CreatedMs = accounts.Users.GetValueOrDefault(login.Name)?.CreatedMs ?? 0;
        if (login.Kind == LoginKind.Oidc)
            maker.Origin = accounts.Oidc?.Issuer ?? "";
        return maker;
    }

    /// <summary>Returns the part of a state that the call may work on.</summary>
    public ClusterState See(ClusterState state) => Reaches is null ? state : StateView.Of(state, Reaches);

    /// <exception cref="RpcException">The caller lacks the right.</exception>
    public void Need(Right right, string stack)
    {
        if (!Rights.Has(right, stack))
            throw Lacks(right, stack == Rights.Cluster ? " on the whole cluster" : $" on stack {stack}");
    }

    public RpcException Lacks(Right right, string place = "") => Refusals.Denied(
        $"permission denied: {Name} lacks {Rights.Describe(right)}{place}; `orc auth status` shows your roles");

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
    public Actor Actor
    {
        get => field ?? CreateActor();
        init;
    }

    /// <inheritdoc cref="Actor.DryRun"/>
    public DryRunResult? DryRun => Actor.DryRun;

    private Actor CreateActor() => new()
    {
        Kind = Role switch
        {
            _ when Login is not null => ActorKind.ActorPerson,
            Transport.Role.Admin => ActorKind.ActorPerson,
            Transport.Role.Server => ActorKind.ActorServer,
            Transport.Role.Agent => ActorKind.ActorAgent,
            _ => IsFormerNode ? ActorKind.ActorAgent : ActorKind.ActorUnknown,
        },
        Name = Login is null ? Id : Name,
        Login = Login?.Id ?? "",
        Confined = Login is not null && !Rights.OwnsCluster,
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
        (FrontHeaders.Address, Address),
    ];

    private static string FormerNode(X509Certificate2? certificate, Credentials mine) =>
        PeerVerification.Former(certificate, mine.Trusted) is { Role: Transport.Role.Agent } node ? node.Id : "";

    private static DateTimeOffset End(X509Certificate2? certificate) =>
        certificate?.NotAfter.ToUniversalTime() ?? default(DateTimeOffset);

    private static DateTimeOffset Parse(string? until) =>
        long.TryParse(until, NumberStyles.None, CultureInfo.InvariantCulture, out var ms)
            ? DateTimeOffset.FromUnixTimeMilliseconds(ms)
            : DateTimeOffset.MaxValue;
}
