using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Leading;
using Orchestrator.Control.Secrets;
using Orchestrator.Model;

namespace Orchestrator.Control.Nodes;

/// <summary>
/// The gRPC service that agents connect to. Only the leader serves it, so all streams end when the server stops
/// leading.
/// </summary>
internal sealed class DispatcherEndpoint(Leader leader, ReplicaSecrets secrets, RegistryLogins logins, UnlockedServers others) : Dispatcher.DispatcherBase
{
    private const int NameMost = 1000, VersionsMost = 10_000;

    public override Task Session(IAsyncStreamReader<AgentMessage> requestStream, IServerStreamWriter<ServerMessage> responseStream, ServerCallContext context) =>
        ServeAsync(context, (work, nodeId, cancellation) => work.Sessions.ServeAsync(nodeId, requestStream, responseStream, cancellation));

    public override Task Attach(IAsyncStreamReader<StreamChunk> requestStream, IServerStreamWriter<StreamChunk> responseStream, ServerCallContext context) =>
        ServeAsync(context, (work, nodeId, cancellation) => work.Streams.AttachAsync(nodeId, requestStream, responseStream, cancellation));

    public override async Task<GetSecretsResponse> GetSecrets(GetSecretsRequest request, ServerCallContext context)
    {
        Check(request.ReplicaId, "replica_id");
        return await others.AskAsync(
                Caller.Of(context), (other, options) => other.GetSecretsAsync(request, options),
                context.CancellationToken)
            ?? await secrets.GetAsync(Caller.Of(context).Id, request.ReplicaId, context.CancellationToken);
    }

    public override Task<DockerPermits> GetDockerPermits(GetDockerPermitsRequest request, ServerCallContext context)
    {
        Check(request.ReplicaId, "replica_id");
        return secrets.GetDockerPermitsAsync(Caller.Of(context).Id, request.ReplicaId, context.CancellationToken);
    }

    public override async Task<GetLoginResponse> GetLogin(GetLoginRequest request, ServerCallContext context)
    {
        Check(request.Registry, "registry");
        if (!await logins.IsForAsync(Caller.Of(context).Id, request.Registry, context.CancellationToken))
            return new GetLoginResponse();
        if (await others.AskAsync(
                Caller.Of(context), (other, options) => other.GetLoginAsync(request, options),
                context.CancellationToken)
            is { } answer)
            return answer;
        var known = logins.Find(request.Registry);
        return new GetLoginResponse { Username = known?.Username ?? "", Password = known?.Password ?? "" };
    }

    public override async Task<GetSecretsResponse> GetCertificates(GetCertificatesRequest request, ServerCallContext context)
    {
        if (request.Versions.Count > VersionsMost)
            throw Refusals.Invalid($"versions: {request.Versions.Count} are asked for at once; at most {VersionsMost} are answered");
        return await others.AskAsync(
                Caller.Of(context), (other, options) => other.GetCertificatesAsync(request, options),
                context.CancellationToken)
            ?? await secrets.GetCertificatesAsync(request.Versions.ToHashSet(StringComparer.Ordinal), context.CancellationToken);
    }

    public override async Task<GetChallengeResponse> GetChallenge(GetChallengeRequest request, ServerCallContext context)
    {
        Check(request.Token, "token");
        return new() { Answer = (await leader.CurrentAsync(context.CancellationToken)).Certificates.AnswerTo(request.Token) ?? "" };
    }

    public override async Task<AnnounceRestartResponse> AnnounceRestart(
        AnnounceRestartRequest request, ServerCallContext context)
    {
        (await leader.CurrentAsync(context.CancellationToken)).Heartbeats.AnnounceRestart(Caller.Of(context).Id);
        return new();
    }

    public override async Task<AnnounceRestartResponse> AnnounceNodeStop(
        AnnounceNodeStopRequest request, ServerCallContext context)
    {
        Check(request.Process, "process");
        if (!Enum.IsDefined(request.Stop))
            throw Refusals.Invalid("stop has an unknown value");
        var work = await leader.CurrentAsync(context.CancellationToken);
        await work.AnnounceAsync(
            new AnnounceStop { NodeId = Caller.Of(context).Id, Process = request.Process, Stop = request.Stop });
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
