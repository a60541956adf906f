using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orchestrator.Control.Audit;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Model;
using Orchestrator.Model.Forges;
using Orchestrator.Model.State;
using Orchestrator.Model.Users;
using Orchestrator.Transport;

namespace Orchestrator.Control.Roles;

/// <summary>Checks the token of a call, before the server reads any of its messages.</summary>
internal sealed class LoginCheck(
    ReplicatedStore store, OpenCalls calls, AuditWriter audit, Action<Login> noteUse, TimeProvider time)
{
    private const string Scheme = "Bearer ";
    private const int PublicBytesMost = 32 << 10;
    private static readonly TimeSpan s_publicLongest = TimeSpan.FromSeconds(30);

    private long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    public static bool HasToken(HttpRequest request) =>
        request.Headers.Authorization.ToString().StartsWith(Scheme, StringComparison.OrdinalIgnoreCase);

    public Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var (row, caller) = (MethodTable.Find(context.Request.Path.Value ?? ""), Caller.Of(context));
        if (row.IsPublic)
            return LimitAsync(context, next, PublicBytesMost + (row.IsWebhook ? WebhookProof.BodyBytesMost : 0));
        try
        {
            if (row.IsForPeople && caller.Role is null)
                Identify(caller, context.Request).AttachTo(context);
        }
        catch (RpcException e)
        {
            // The id leads to the record of the token's making, although the state has forgotten a revoked one.
            var record = audit.Begin(caller, row.Name);
            record.Login = ReadToken(context.Request)?.Id ?? "";
            audit.Refuse(record, e.Status.Detail);
            return GrpcRefusal.WriteAsync(context.Response, e.StatusCode, e.Status.Detail);
        }
        CallerExpiry.Tell(context, store.State, time.GetUtcNow());
        return Caller.Of(context).Login is null ? next(context) : RunWithLoginAsync(context, next);
    }

    /// <summary>Returns the caller with the rights of this moment. A client can delay its first message.</summary>
    public Caller Renew(Caller caller) => caller.Login is not { } login ? caller
        : caller with { Rights = FindRights(login) ?? throw Refusals.Unauthenticated("the login has ended") };

    /// <summary>Ends the call when its login expires, is revoked or loses a right.</summary>
    public IDisposable? Watch(HttpContext context, Caller caller) => caller.Login is not { } login ? null : calls.Add(
        context, () => FindRights(login)?.Includes(caller.Rights) != true,
        calls.TimeUntil(DateTimeOffset.FromUnixTimeMilliseconds(login.ExpiresMs)));

    private static async Task RunWithLoginAsync(HttpContext context, RequestDelegate next)
    {
        using var end = new LoginEnd(context);
        await next(context);
    }

    private Rights? FindRights(Login login) =>
        !IsRevoked(login, store.State) && !IsBarred(login, store.State) && login.ExpiresMs > NowMs
            ? store.State.Accounts.RightsOf(login) : null;

    private static bool IsBarred(Login login, ClusterState state) =>
        state.Accounts.Logins.GetValueOrDefault(login.Id) is { } known && (known.Rests() || known.HasOldAuthority);

    private static bool IsRevoked(Login login, ClusterState state) =>
        !state.Accounts.Logins.ContainsKey(login.Id) || state.Accounts.HasLostOrigin(login, state.Access);

    private static AccessToken? ReadToken(HttpRequest request) =>
        AccessToken.Parse(AccessToken.Access, request.Headers.Authorization.ToString()[Scheme.Length..]);

    private Caller Identify(Caller caller, HttpRequest request)
    {
        var token = ReadToken(request)
            ?? throw Refusals.Unauthenticated("the token is malformed: expected ORC-1-access-...");
        if (store.State.Accounts.Logins.GetValueOrDefault(token.Id) is not { } login || !token.HasHash(login.Hash.Span)
            || IsRevoked(login, store.State))
            throw Refusals.Unauthenticated(
                "the token is unknown: it was revoked, has expired, or belongs to another cluster; people log in with "
                + "`orc auth login`");
        var rights = FindRights(login)
            ?? throw (login.ExpiresMs <= NowMs ? Expired(login)
                : Refusals.Unauthenticated(RestingRecords.Explain(login)));
        noteUse(login);
        return caller with { Login = login, Rights = rights };
    }

    private static RpcException Expired(Login login)
    {
        var date = $"{DateTimeOffset.FromUnixTimeMilliseconds(login.ExpiresMs):u}";
        return Refusals.Unauthenticated(login.Kind == LoginKind.Token
            ? $"token {login.Name} expired on {date}; an owner can replace it with `orc token rotate {login.Id}`"
            : $"the session of {login.Name} expired on {date}; log in again with `orc auth login`");
    }

    private async Task LimitAsync(HttpContext context, RequestDelegate next, int bytesMost)
    {
        context.Features.Get<IHttpMaxRequestBodySizeFeature>()!.MaxRequestBodySize = bytesMost;
        using var call = calls.Add(context, () => false, s_publicLongest);
        await next(context);
    }
}
