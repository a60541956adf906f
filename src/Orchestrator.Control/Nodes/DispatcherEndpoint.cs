using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Dispatching;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Routes;
using Orchestrator.Control.Secrets;
using Orchestrator.Model;
using Orchestrator.Model.Images;
using Orchestrator.Oci.Registry;
using Orchestrator.Transport;

namespace Orchestrator.Control.Nodes;

/// <summary>
/// The gRPC service that agents connect to. Only the leader serves it, so all streams end when the server stops
/// leading.
/// </summary>
internal sealed class DispatcherEndpoint(
    Leader leader, ReplicaSecrets secrets, RegistryLogins logins, NodeLogins needs, UnlockedServers others)
{
    private const int NameMost = 1000, VersionsMost = 10_000;

    public void Bind(MethodBinder api)
    {
        api.Duplex<AgentMessage, ServerMessage>("Dispatcher/Session", SessionAsync);
        api.Duplex<StreamChunk, StreamChunk>("Dispatcher/Attach", AttachAsync);
        api.Unary<GetSecretsRequest, GetSecretsResponse>("Dispatcher/GetSecrets", GetSecretsAsync);
        api.Unary<GetDockerPermitsRequest, DockerPermits>("Dispatcher/GetDockerPermits", GetDockerPermitsAsync);
        api.Unary<ImageDigests, ImageDigests>("Dispatcher/FindNamedImages", FindNamedImagesAsync);
        api.Unary<GetLoginRequest, GetLoginResponse>("Dispatcher/GetLogin", GetLoginAsync);
        api.Unary<GetCertificatesRequest, GetSecretsResponse>("Dispatcher/GetCertificates", GetCertificatesAsync);
        api.Unary<GetChallengeRequest, GetChallengeResponse>("Dispatcher/GetChallenge", GetChallengeAsync);
        api.Unary<AnnounceRestartRequest, AnnounceRestartResponse>("Dispatcher/AnnounceRestart", AnnounceRestartAsync);
        api.Unary<AnnounceNodeStopRequest, AnnounceRestartResponse>(
            "Dispatcher/AnnounceNodeStop", AnnounceNodeStopAsync);
    }

    private Task SessionAsync(
        IAsyncStreamReader<AgentMessage> requestStream, IServerStreamWriter<ServerMessage> responseStream,
        ServerCallContext context) =>
        ServeAsync(context, (work, nodeId, cancellation) => work.Sessions.ServeAsync(
            nodeId, requestStream, responseStream, () => BeginSession(context, work), cancellation));

    private static void BeginSession(ServerCallContext context, LeaderWork work)
    {
        var (caller, certificate) = (Caller.Of(context), context.GetHttpContext().Connection.ClientCertificate);
        work.Heartbeats.NoteServer(caller.Id, caller.IsForwarded ? CertificateSubject.Of(certificate!)?.Id ?? "" : "");
        HearBytes(context, work);
    }

    private Task AttachAsync(
        IAsyncStreamReader<StreamChunk> requestStream, IServerStreamWriter<StreamChunk> responseStream,
        ServerCallContext context) =>
        ServeAsync(context, (work, nodeId, cancellation) => work.Streams.AttachAsync(
            nodeId, requestStream, responseStream, () => HearBytes(context, work), cancellation));

    private static void HearBytes(ServerCallContext context, LeaderWork work)
    {
        var nodeId = Caller.Of(context).Id;
        ArrivingBytes.Of(context.GetHttpContext()).Arrived = () => work.Heartbeats.Hear(nodeId);
    }

    private async Task<GetSecretsResponse> GetSecretsAsync(GetSecretsRequest request, ServerCallContext context)
    {
        Check(request.ReplicaId, "replica_id");
        return await others.AskAsync(
                Caller.Of(context), (other, options) => other.GetSecretsAsync(request, options),
                context.CancellationToken)
            ?? await secrets.GetAsync(Caller.Of(context).Id, request.ReplicaId, context.CancellationToken);
    }

    private Task<DockerPermits> GetDockerPermitsAsync(GetDockerPermitsRequest request, ServerCallContext context)
    {
        Check(request.ReplicaId, "replica_id");
        return secrets.GetDockerPermitsAsync(Caller.Of(context).Id, request.ReplicaId, context.CancellationToken);
    }

    private Task<ImageDigests> FindNamedImagesAsync(ImageDigests asked, ServerCallContext context) =>
        asked.Digests.Count > NamedImages.MaxAsked
            ? throw Refusals.Invalid($"digests: at most {NamedImages.MaxAsked} are allowed")
            : secrets.FindNamedImagesAsync(asked, context.CancellationToken);

    private async Task<GetLoginResponse> GetLoginAsync(GetLoginRequest request, ServerCallContext context)
    {
        Check(request.Registry, "registry");
        if (!await needs.IsNeededAsync(Caller.Of(context).Id, request.Registry, context.CancellationToken))
            return new GetLoginResponse();
        if (await others.AskAsync(
                Caller.Of(context), (other, options) => other.GetLoginAsync(request, options),
                context.CancellationToken)
            is { } answer)
            return answer;
        var known = await logins.FindAsync(request.Registry, context.CancellationToken);
        if (known?.IdentityToken is { } token)
            return new GetLoginResponse { Username = RegistryCredentials.TokenUser, Password = token };
        return new GetLoginResponse { Username = known?.Username ?? "", Password = known?.Password ?? "" };
    }

    private async Task<GetSecretsResponse> GetCertificatesAsync(
        GetCertificatesRequest request, ServerCallContext context)
    {
        if (request.Versions.Count > VersionsMost)
            throw Refusals.Invalid($"versions: {request.Versions.Count} are asked for at once; at most {VersionsMost} are answered");
        return await others.AskAsync(
                Caller.Of(context), (other, options) => other.GetCertificatesAsync(request, options),
                context.CancellationToken)
            ?? await secrets.GetCertificatesAsync(request.Versions.ToHashSet(StringComparer.Ordinal), context.CancellationToken);
    }

    private async Task<GetChallengeResponse> GetChallengeAsync(GetChallengeRequest request, ServerCallContext context)
    {
        Check(request.Token, "token");
        var orders = (await leader.CurrentAsync(context.CancellationToken)).Get<CertificateOrders>();
        return new GetChallengeResponse { Answer = orders.AnswerTo(request.Token) ?? "" };
    }

    private async Task<AnnounceRestartResponse> AnnounceRestartAsync(
        AnnounceRestartRequest request, ServerCallContext context)
    {
        (await leader.CurrentAsync(context.CancellationToken)).Heartbeats.AnnounceRestart(Caller.Of(context).Id);
        return new();
    }

    private async Task<AnnounceRestartResponse> AnnounceNodeStopAsync(
        AnnounceNodeStopRequest request, ServerCallContext context)
    {
        Check(request.Process, "process");
        if (!Enum.IsDefined(request.Stop))
            throw Refusals.Invalid("stop has an unknown value");
        var work = await leader.CurrentAsync(context.CancellationToken);
        var stop = new AnnounceStop { NodeId = Caller.Of(context).Id, Process = request.Process, Stop = request.Stop };
        // The record is made even if the agent ends before the answer.
        await work.Proposals.TryProposeAsync(
            [new Operation { AnnounceStop = stop }], work.Lost, Actors.Agents([stop.NodeId]));
        return new AnnounceRestartResponse();
    }

    private static void Check(string name, string field)
    {
        if (name.Length > NameMost)
            throw Refusals.Invalid($"{field} has {name.Length} characters; at most {NameMost} are accepted");
    }

    private async Task ServeAsync(ServerCallContext context, Func<LeaderWork, string, CancellationToken, Task> serve)
    {
        var work = await leader.CurrentAsync(context.CancellationToken);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, work.Lost);
        await serve(work, Caller.Of(context).Id, stop.Token);
    }
}
