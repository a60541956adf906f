using System.Net;
using System.Security.Cryptography;
using System.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Orchestrator.Control.Audit;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Roles;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.Trust;
using Orchestrator.Transport;

namespace Orchestrator.Control.Hosting;

/// <summary>Identifies the caller of each request, and refuses calls that its role may not make.</summary>
internal sealed class Authorization(
    Identity identity, RefusalLog refusals, RevocationCheck revocations, OpenCalls calls, OwnAdmission admission)
{
    private const string JoiningPath = "/orchestrator.v1.Joining";

    public AuditWriter? Audit { get; init; }

    /// <summary>The HTTP API of this server sends this key when it names the address of its client.</summary>
    public string FrontKey { get; } = RandomNumberGenerator.GetHexString(32);

    public async Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        // If the other servers refuse this one, it answers with the status Unavailable, so that clients and agents try
        // another server.
        if (admission.Refusal is { } reason)
        {
            await GrpcRefusal.WriteAsync(
                context.Response, StatusCode.Unavailable, $"the cluster refuses this server: {reason}");
            return;
        }
        var caller = Identify(context);
        if (revocations.Find(caller) is { } revocation)
        {
            if (!MayJoinAgain(context.Request, revocation))
            {
                await RefuseAsync(context, caller, StatusCode.Unauthenticated, RevocationWords.Of(caller, revocation));
                return;
            }
            caller = caller.WithoutRole();
        }
        caller.AttachTo(context);
        if (revocations.FindRest(caller) is { } rest)
            await RefuseAsync(context, caller, StatusCode.Unauthenticated, rest);
        else if (RefusalOf(context, caller) is { } refusal)
            await RefuseAsync(context, caller, StatusOf(context, caller), refusal);
        else
            await AnswerAsync(context, caller, next);
    }

    private Caller Identify(HttpContext context)
    {
        var (caller, headers) = (Caller.Of(context, identity.Current), context.Request.Headers);
        var isPassedOn = IsPassedOn(context.Request, caller);
        return caller with
        {
            Address = FrontHeaders.Format(isPassedOn && IPAddress.TryParse(headers[FrontHeaders.Address], out var named)
                ? named : context.Connection.RemoteIpAddress),
            AcceptsStale = caller.Role == Role.Admin && headers[LeaderForwarding.ConsistencyHeader] == "stale"
                && RowOf(context).Name.StartsWith("Api/", StringComparison.Ordinal),
        };
    }

    private bool IsPassedOn(HttpRequest request, Caller caller) =>
        caller.IsForwarded || CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(request.Headers[FrontHeaders.Key].ToString()), Encoding.UTF8.GetBytes(FrontKey));

    private static MethodRow RowOf(HttpContext context) => MethodTable.Find(context.Request.Path.Value ?? "");

    // Machines renew their certificates while their streams go on, but the time of a person's context is meant to end.
    private TimeSpan? LifeOf(Caller caller) =>
        caller is { Role: Role.Admin, Id: not AccessRules.ServersAdministrator } ? calls.TimeUntil(caller.Until) : null;

    // Only admitted calls are added to the open calls, because an abort would hide the reason of a refusal.
    private async Task AnswerAsync(HttpContext context, Caller caller, RequestDelegate next)
    {
        using var call = calls.Add(context, () => IsRevoked(context, caller), LifeOf(caller));
        // A certificate that was revoked since the first check would otherwise keep its stream open.
        if (IsRevoked(context, caller))
            context.Abort();
        else
            await next(context);
    }

    private bool IsRevoked(HttpContext context, Caller caller)
    {
        if (revocations.Find(caller) is { } revocation && !MayJoinAgain(context.Request, revocation))
            return true;
        if (revocations.FindRest(caller) is not null)
            return true;
        // A join needs no valid certificate, but a server that forwards it does.
        return (caller.IsForwarded || !IsJoin(context.Request))
            && revocations.RefusalOf(context.Connection.ClientCertificate) is not null;
    }

    private static StatusCode StatusOf(HttpContext context, Caller caller) =>
        caller.Role is null && !LoginCheck.HasToken(context.Request)
            ? StatusCode.Unauthenticated : StatusCode.PermissionDenied;

    private string? RefusalOf(HttpContext context, Caller caller)
    {
        // If another server has forwarded the call, that server's certificate must be valid, too.
        if (caller.IsForwarded && revocations.RefusalOf(context.Connection.ClientCertificate) is { } revoked)
            return $"the call was forwarded with {revoked}";
        if (RowOf(context).IsWebhook && !IsPassedOn(context.Request, caller))
            return "webhooks are accepted only by the HTTP API";
        var refusal = RowOf(context).Refuse(caller.Role, caller.IsFormerNode, LoginCheck.HasToken(context.Request));
        // Logins admit strangers, but a bad certificate would end the call without a reason.
        if (caller.Role is null && RowOf(context).IsForPeople)
            refusal ??= revocations.RefusalOf(context.Connection.ClientCertificate);
        return refusal is not null && caller.Role is null ? RanOut(context) ?? refusal : refusal;
    }

    // A machine with a revoked certificate may still join with a valid token, like any other machine. But if an
    // administrator has revoked a node's certificate, the token in the settings of its agent must not let it return.
    private static bool MayJoinAgain(HttpRequest request, Revocation revocation) =>
        IsJoin(request) && revocation is not { Barred: true, Kind: CredentialKind.CredentialAgent };

    private static bool IsJoin(HttpRequest request) =>
        request.Path.StartsWithSegments(JoiningPath, StringComparison.Ordinal);

    private async Task RefuseAsync(HttpContext context, Caller caller, StatusCode status, string reason)
    {
        // For unknown callers the path is not logged, because they could fill the log with different paths.
        refusals.Report(caller.Peer, caller.Role is null ? reason : $"{context.Request.Path}: {reason}");
        if (RowOf(context) is { IsForPeople: true } row)
            Audit?.Refuse(Audit.Begin(caller, row.Name), reason);
        await GrpcRefusal.WriteAsync(context.Response, status, reason);
    }

    private string? RanOut(HttpContext context) =>
        context.Connection.ClientCertificate is { } certificate
        && PeerVerification.Former(certificate, identity.Current.Trusted) is { } former
            ? RanOutWords.Of(former, certificate.NotAfter.ToUniversalTime(), DateTime.UtcNow)
            : null;
}
