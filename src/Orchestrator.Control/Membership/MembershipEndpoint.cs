using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Control.Audit;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Doctor;
using Orchestrator.Control.Store;
using Orchestrator.Control.Trust;
using Orchestrator.Control.Web;
using Orchestrator.Model;
using Orchestrator.Model.State;
using Orchestrator.Model.Trust;
using Orchestrator.Transport;

namespace Orchestrator.Control.Membership;

internal sealed class MembershipEndpoint(
    ReplicatedStore store, Proposals proposals, ServerList servers, HeldKey key, ServerLook look, ClusterInfo info, TimeProvider time)
{
    private readonly NodeRenewals _renewals = new(proposals, time);
    private readonly NodeDeparture _departure = new(store, proposals);

    public required AuditWriter Audit { private get; init; }

    public required WebUpkeep Web { private get; init; }

    public void Bind(MethodBinder api)
    {
        api.Unary<GetClusterInfoRequest, GetClusterInfoResponse>("Api/GetClusterInfo", info.AnswerAsync);
        api.Unary<UpdateClusterRequest, UpdateClusterResponse>("Api/UpdateCluster", info.UpdateAsync);
        api.Unary<AddServerRequest, AddServerResponse>("Membership/AddServer", AddServerAsync);
        api.Unary<RemoveServerRequest, RemoveServerResponse>("Membership/RemoveServer", RemoveServerAsync);
        api.Unary<AuditRecords, Nothing>("Membership/RecordAudit", RecordAuditAsync);
        api.Unary<DescribeWebRequest, WebServerStatus>("Membership/DescribeWeb", DescribeWebAsync);
        api.Unary<GetDataKeyRequest, GetDataKeyResponse>("Membership/GetDataKey", GetDataKeyAsync);
        api.Unary<PutDataKeyRequest, PutDataKeyResponse>("Membership/PutDataKey", PutDataKeyAsync);
        api.Unary<FollowLockRequest, FollowLockResponse>("Membership/FollowLock", FollowLockAsync);
        api.Unary<GetClusterInfoRequest, GetClusterInfoResponse>("Membership/DescribeCluster", DescribeClusterAsync);
        api.Unary<ExamineServerRequest, ServerFacts>("Membership/ExamineServer", ExamineServerAsync);
        api.Unary<ReportLockedRequest, ReportLockedResponse>("Membership/ReportLocked", ReportLockedAsync);
        api.Unary<RenewRequest, RenewResponse>("Membership/Renew", RenewAsync);
        api.Unary<LeaveClusterRequest, LeaveClusterResponse>("Membership/LeaveCluster", LeaveClusterAsync);
    }

    private async Task<AddServerResponse> AddServerAsync(AddServerRequest request, ServerCallContext context)
    {
        if (request.Server is not { Id.Length: > 0 } server || server.Id != Caller.Of(context).Id)
            throw Refusals.Invalid("a server can only add itself: the id must be that of its certificate");
        var members = await servers.AddAsync(
            server, Math.Max(FormatLevel.First, request.KnownLevel), Caller.Of(context), context.CancellationToken);
        return new AddServerResponse { Servers = { members }, DataKey = key.Current is { } held ? ByteString.CopyFrom(held.ToBytes()) : ByteString.Empty };
    }

    private async Task<RemoveServerResponse> RemoveServerAsync(RemoveServerRequest request, ServerCallContext context)
    {
        await servers.RemoveAsync(request.Id, Caller.Of(context), context.CancellationToken);
        return new RemoveServerResponse();
    }

    private async Task<Nothing> RecordAuditAsync(AuditRecords request, ServerCallContext context)
    {
        await Audit.CommitAsync(request, context.CancellationToken);
        return new();
    }

    private Task<WebServerStatus> DescribeWebAsync(DescribeWebRequest request, ServerCallContext context) =>
        Web.DescribeAsync(request.Revision, context.CancellationToken);

    private Task<GetDataKeyResponse> GetDataKeyAsync(GetDataKeyRequest request, ServerCallContext context) =>
        store.State.Cluster is { LockedKey.IsEmpty: false }
            ? throw Refusals.Precondition(
                "the cluster is locked, so this server gets the key for secrets only by 'orc cluster unlock'")
            : Task.FromResult(new GetDataKeyResponse { DataKey = ByteString.CopyFrom(key.For(store.State.Cluster).ToBytes()) });

    private Task<PutDataKeyResponse> PutDataKeyAsync(PutDataKeyRequest request, ServerCallContext context)
    {
        var unlocked = new DataKey(request.DataKey.ToByteArray());
        if (store.State.Cluster?.DataKeyId is { Length: > 0 } id && id != unlocked.Id)
            throw Refusals.Invalid($"the given key is data key {unlocked.Id}, but the cluster uses data key {id}");
        key.Take(unlocked);
        // A rotation may use the new key only when all servers have stored it.
        if (unlocked.OtherIds.Any() && store.State.Cluster is { } cluster)
            key.Follow(cluster);
        return Task.FromResult(new PutDataKeyResponse());
    }

    private async Task<FollowLockResponse> FollowLockAsync(FollowLockRequest request, ServerCallContext context)
    {
        var state = await store.WaitForRevisionAfterAsync(Math.Max(request.Revision, 1) - 1, context.CancellationToken);
        key.Follow(state.Cluster!);
        return new FollowLockResponse();
    }

    // While a server or the leader is missing, the other servers call this every few seconds.
    private Task<GetClusterInfoResponse> DescribeClusterAsync(
        GetClusterInfoRequest request, ServerCallContext context) =>
        Task.FromResult(info.Get(request, withDigest: false));

    private Task<ServerFacts> ExamineServerAsync(
        ExamineServerRequest request, ServerCallContext context) => look.LookAsync(request, context.CancellationToken);

    private async Task<ReportLockedResponse> ReportLockedAsync(ReportLockedRequest request, ServerCallContext context)
    {
        var report = new SetServerLocked { ServerId = Caller.Of(context).Id, Locked = request.Locked };
        var result = await proposals.ProposeAsync(
            new Operation { SetServerLocked = report }, "", Caller.Of(context).Actor, context.CancellationToken);
        return result.Refusal is null ? new ReportLockedResponse() : throw Refusals.Of(result.Refusal);
    }

    /// <summary>
    /// Renews a valid certificate with the same role and id. A node also gets a new one if its certificate expired
    /// while it was off.
    /// </summary>
    private async Task<RenewResponse> RenewAsync(RenewRequest request, ServerCallContext context)
    {
        var caller = Caller.Of(context);
        var cluster = store.State.Cluster ?? throw Refusals.Unavailable("this server is still joining the cluster");
        var asked = request.CertificateRequest.ToByteArray();
        var (role, now) = (caller.Role ?? Role.Agent, time.GetUtcNow());
        var access = store.State.Access;
        RevocationCheck.CheckAgain(caller, access);
        var mark = access.MarkOf(RevocationCheck.KindOf(role), caller.Id);
        // A renewal does not move an end that was chosen when the context file was made.
        var isPersonal = role == Role.Admin && caller.Id != AccessRules.ServersAdministrator;
        var isExtended = isPersonal && CallerExpiry.IsRenewalDue(caller, store.State, now);
        TimeSpan? life = isPersonal && !isExtended ? caller.Until - now : null;
        var authority = CertificateAuthority.Of(cluster, role);
        var certificate = authority.Sign(asked, role, caller.Id, now, mark, life, renewed: caller.Serial)
            ?? throw Refusals.Invalid("the certificate request is malformed: expected PKCS#10 in DER, signed by its own key");
        if (caller.Role is null or Role.Agent)
            await _renewals.AdmitAsync(caller, Logger(context), context.CancellationToken);
        var endMs = isExtended ? (now + CertificateLife.Whole).ToUnixTimeMilliseconds() : 0;
        if (isPersonal && (isExtended || cluster.AuthorityStep > 0))
            await NoteRenewalAsync(caller, cluster.AuthorityStep, endMs, context.CancellationToken);
        return new RenewResponse { CertificatePem = certificate, CaCertificatePem = authority.TrustedPem };
    }

    private async Task NoteRenewalAsync(Caller caller, int step, long endMs, CancellationToken cancellation)
    {
        var access = new AccessProposals(store, proposals);
        var state = await access.ProposeAsync(
            new() { RenewAdministrator = new() { Name = caller.Id, AuthorityStep = step, ExpiresMs = endMs } }, caller,
            cancellation);
        if (state.Accounts.FindContext(caller.AsMaker(state)) is { } known && known.ExpiresMs < endMs)
            await access.PutContextAsync(new Login(known) { ExpiresMs = endMs }, caller, cancellation);
    }

    private async Task<LeaveClusterResponse> LeaveClusterAsync(LeaveClusterRequest request, ServerCallContext context)
    {
        await _departure.RunAsync(Caller.Of(context), request, context.CancellationToken);
        return new LeaveClusterResponse();
    }

    private static ILogger Logger(ServerCallContext context) =>
        context.GetHttpContext().RequestServices.GetRequiredService<ILoggerFactory>().CreateLogger("server");
}
