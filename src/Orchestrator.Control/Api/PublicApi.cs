using Grpc.Core;
using Orchestrator.Control.Access;
using Orchestrator.Control.Backups;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Examining;
using Orchestrator.Control.Sealing;
using Orchestrator.Control.Store;
using Orchestrator.Control.Volumes;
using Orchestrator.Model;

namespace Orchestrator.Control.Api;

/// <summary>
/// The gRPC service that `orc` calls. Each method passes the call to the class for its subject. Reads first wait until
/// this server has applied all acknowledged writes, so that users see their own changes.
/// </summary>
internal sealed class PublicApi(
    ReplicatedStore store, Stacks stacks, Services services, Nodes nodes, ClusterInfo cluster, Logs logs, Exec exec, Runs runs, Secrets secrets,
    ClusterLock clusterLock, VolumeList volumes, VolumeTransfers transfers, Networks networks, Endpoints endpoints,
    Examination examination, RegistryImages images, RegistryAccounts accounts, ClusterBackup backup,
    BackupSchedule schedule, VolumeScheduling volumeSchedules, StoredVolumeBackups volumeBackups)
    : Model.Api.ApiBase
{
    public override Task<PlanStackResponse> PlanStack(PlanStackRequest request, ServerCallContext context) =>
        stacks.PlanAsync(request, context.CancellationToken);

    public override Task<ApplyStackResponse> ApplyStack(ApplyStackRequest request, ServerCallContext context) =>
        stacks.ApplyAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<RemoveStackResponse> RemoveStack(RemoveStackRequest request, ServerCallContext context) =>
        stacks.RemoveAsync(request, Caller.Of(context), context.CancellationToken);

    public override async Task<ListStacksResponse> ListStacks(ListStacksRequest request, ServerCallContext context) =>
        Stacks.List(await StateAsync(context));

    public override async Task<ListServicesResponse> ListServices(ListServicesRequest request, ServerCallContext context) =>
        services.List(await StateAsync(context), request.Stack);

    public override Task<ScaleServiceResponse> ScaleService(ScaleServiceRequest request, ServerCallContext context) =>
        services.ScaleAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<RemoveServiceResponse> RemoveService(RemoveServiceRequest request, ServerCallContext context) =>
        services.RemoveAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<SteerRolloutResponse> SteerRollout(SteerRolloutRequest request, ServerCallContext context) =>
        services.SteerAsync(request, Caller.Of(context), context.CancellationToken);

    public override async Task<ListReplicasResponse> ListReplicas(ListReplicasRequest request, ServerCallContext context) =>
        Replicas.List(await StateAsync(context), request, TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), nodes.ReplicaTroubles);

    public override async Task<WhyReplicaResponse> WhyReplica(WhyReplicaRequest request, ServerCallContext context) =>
        Replicas.Why(await StateAsync(context), request.Replica);

    public override async Task<ListNodesResponse> ListNodes(ListNodesRequest request, ServerCallContext context) =>
        nodes.List(await StateAsync(context));

    public override Task<UpdateNodeResponse> UpdateNode(UpdateNodeRequest request, ServerCallContext context) =>
        nodes.UpdateAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<RemoveNodeResponse> RemoveNode(RemoveNodeRequest request, ServerCallContext context) =>
        nodes.RemoveAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<UpdateClusterResponse> UpdateCluster(UpdateClusterRequest request, ServerCallContext context) =>
        cluster.UpdateAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<LockClusterResponse> LockCluster(LockClusterRequest request, ServerCallContext context) =>
        clusterLock.LockAsync(request.Verb, Caller.Of(context), context.CancellationToken);

    public override Task<UnlockClusterResponse> UnlockCluster(UnlockClusterRequest request, ServerCallContext context) =>
        clusterLock.UnlockAsync(request.UnlockKey, context.CancellationToken);

    public override async Task<GetClusterInfoResponse> GetClusterInfo(
        GetClusterInfoRequest request, ServerCallContext context)
    {
        var info = await cluster.GetAsync(request, context.CancellationToken);
        // The answer may contain join tokens. The caller's certificate may have been revoked while this server waited
        // for the leader's newest changes.
        RevocationCheck.CheckAgain(Caller.Of(context), store.State.Access);
        return info;
    }

    public override Task WatchStack(WatchStackRequest request, IServerStreamWriter<WatchStackResponse> responseStream, ServerCallContext context) =>
        stacks.WatchAsync(request.Stack, responseStream, context.CancellationToken);

    public override Task<StartRunResponse> StartRun(StartRunRequest request, ServerCallContext context) =>
        runs.StartAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<StopRunResponse> StopRun(StopRunRequest request, ServerCallContext context) =>
        runs.StopAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task WatchRun(WatchRunRequest request, IServerStreamWriter<WatchRunResponse> responseStream, ServerCallContext context) =>
        runs.WatchAsync(request.Run, responseStream, context.CancellationToken);

    public override Task Logs(LogsRequest request, IServerStreamWriter<LogLine> responseStream, ServerCallContext context) =>
        logs.StreamAsync(request, responseStream, context.CancellationToken);

    public override Task Exec(IAsyncStreamReader<ExecInput> requestStream, IServerStreamWriter<ExecOutput> responseStream, ServerCallContext context) =>
        exec.RunAsync(requestStream, responseStream, context.CancellationToken);

    public override async Task<ListSecretsResponse> ListSecrets(ListSecretsRequest request, ServerCallContext context) =>
        secrets.List(await StateAsync(context), request);

    public override Task<CreateSecretResponse> CreateSecret(CreateSecretRequest request, ServerCallContext context) =>
        secrets.CreateAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<RemoveSecretResponse> RemoveSecret(RemoveSecretRequest request, ServerCallContext context) =>
        secrets.RemoveAsync(store.State, request, Caller.Of(context), context.CancellationToken);

    public override Task<ListClusterVolumesResponse> ListVolumes(ListClusterVolumesRequest request, ServerCallContext context) =>
        volumes.ListAsync(request, context.CancellationToken);

    public override Task<RemoveClusterVolumeResponse> RemoveVolume(RemoveClusterVolumeRequest request, ServerCallContext context) =>
        volumes.RemoveAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task SnapshotVolume(SnapshotVolumeRequest request, IServerStreamWriter<VolumeData> responseStream, ServerCallContext context) =>
        transfers.SnapshotAsync(request, responseStream, Caller.Of(context), context.CancellationToken);

    public override Task RestoreVolume(IAsyncStreamReader<RestoreVolumeRequest> requestStream, IServerStreamWriter<VolumeProgress> responseStream, ServerCallContext context) =>
        transfers.RestoreAsync(requestStream, responseStream, Caller.Of(context), context.CancellationToken);

    public override Task MoveVolume(MoveVolumeRequest request, IServerStreamWriter<VolumeProgress> responseStream, ServerCallContext context) =>
        transfers.MoveAsync(request, responseStream, Caller.Of(context), context.CancellationToken);

    public override Task BackupCluster(
        BackupClusterRequest request, IServerStreamWriter<BackupData> responseStream, ServerCallContext context) =>
        backup.WriteAsync(request, responseStream, Caller.Of(context), context.CancellationToken);

    public override Task<BackupRecord> ScheduleBackups(ScheduleBackupsRequest request, ServerCallContext context) =>
        schedule.HandleAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<VolumeSchedule> ScheduleVolumeBackups(
        ScheduleVolumeRequest request, ServerCallContext context) =>
        volumeSchedules.ScheduleAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<VolumeSchedule> BackupVolume(VolumeScheduleName request, ServerCallContext context) =>
        volumeSchedules.BackupNowAsync(request, context.CancellationToken);

    public override Task<ListVolumeBackupsResponse> ListVolumeBackups(
        VolumeScheduleName request, ServerCallContext context) =>
        volumeBackups.ListAsync(request, context.CancellationToken);

    public override Task RestoreVolumeBackup(
        RestoreVolumeBackupRequest request, IServerStreamWriter<VolumeProgress> responseStream,
        ServerCallContext context) =>
        volumeBackups.RestoreAsync(request, responseStream, Caller.Of(context), context.CancellationToken);

    public override Task VerifyVolumeBackup(
        VerifyVolumeBackupRequest request, IServerStreamWriter<VolumeProgress> responseStream,
        ServerCallContext context) =>
        volumeBackups.VerifyAsync(request, responseStream, context.CancellationToken);

    public override Task<ListEndpointsResponse> ListEndpoints(ListEndpointsRequest request, ServerCallContext context) =>
        endpoints.ListAsync(request, context.CancellationToken);

    public override async Task<ListNetworksResponse> ListNetworks(ListNetworksRequest request, ServerCallContext context) =>
        networks.List(await StateAsync(context), request.Name);

    public override Task<CreateNetworkResponse> CreateNetwork(CreateNetworkRequest request, ServerCallContext context) =>
        networks.CreateAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<RemoveNetworkResponse> RemoveNetwork(RemoveNetworkRequest request, ServerCallContext context) =>
        networks.RemoveAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<ExamineResponse> Examine(ExamineRequest request, ServerCallContext context) => examination.RunAsync(context.CancellationToken);

    public override async Task<ListRegistryResponse> ListRegistry(
        ListRegistryRequest request, ServerCallContext context) =>
        RegistryImages.List(await StateAsync(context), request.Repository);

    public override Task<RemoveFromRegistryResponse> RemoveFromRegistry(
        RemoveFromRegistryRequest request, ServerCallContext context) =>
        images.RemoveAsync(request, Caller.Of(context), context.CancellationToken);

    public override async Task<ListRegistryUsersResponse> ListRegistryUsers(
        ListRegistryUsersRequest request, ServerCallContext context) =>
        RegistryAccounts.List(await StateAsync(context));

    public override Task<AddRegistryUserResponse> AddRegistryUser(
        AddRegistryUserRequest request, ServerCallContext context) =>
        accounts.AddAsync(request, Caller.Of(context), context.CancellationToken);

    public override Task<DeleteRegistryUserResponse> DeleteRegistryUser(
        DeleteRegistryUserRequest request, ServerCallContext context) =>
        accounts.RemoveAsync(request.Name, Caller.Of(context), context.CancellationToken);

    private async Task<ClusterState> StateAsync(ServerCallContext context)
    {
        if (context.RequestHeaders.GetValue(LeaderForwarding.ConsistencyHeader) != "stale")
            await store.ReadBarrierAsync(context.CancellationToken);
        return store.State;
    }
}
