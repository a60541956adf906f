using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orchestrator.Cli;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Hosting;
using Orchestrator.Model;

namespace Orchestrator.Tests.Cli;

/// <summary>A gRPC server on loopback whose answers a test sets, and a command line that talks to it.</summary>
internal sealed class FakeCluster : Api.ApiBase, IAsyncDisposable
{
    private readonly WebApplication _host;
    private GrpcChannel _channel = null!;

    private FakeCluster()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0, l => l.Protocols = HttpProtocols.Http2));
        builder.Services.AddGrpc();
        builder.Services.AddSingleton(this);
        _host = builder.Build();
        _host.MapGrpcService<FakeCluster>();
    }

    public CallInvoker Invoker => _channel.CreateCallInvoker();

    public ConcurrentQueue<object> Requests { get; } = new();

    public List<Node> Nodes { get; } = [];

    public List<Replica> Replicas { get; } = [];

    public List<ServiceStatus> Services { get; } = [];

    public List<LogLine> Lines { get; } = [];

    /// <summary>The states that a client of WatchStack receives in order. The stream stays open after the last
    /// one.</summary>
    public List<WatchStackResponse> Pictures { get; } = [];

    /// <summary>The number of log streams that break off after sending their lines.</summary>
    public int LogBreaks { get; set; }

    public List<string> LockedServers { get; } = [];

    public GetClusterInfoResponse Info { get; } = new();

    public List<ServiceImage> Outdated { get; } = [];

    public List<Finding> Findings { get; } = [];

    /// <summary>The answer for each loss and drain. Null stands for a release without forecasts.</summary>
    public Forecast? Forecast { get; set; }

    public BackupRecord Backups { get; } = new();

    public RestoreResult Restored { get; } = new RestoreResult();

    public List<ClusterVolume> Volumes { get; } = [];

    public List<ReplacedFiles> Replaced { get; } = [];

    public List<NetworkStatus> Networks { get; } = [];

    public List<EndpointStatus> Endpoints { get; } = [];

    public ApplyStackResponse Applied { get; } = new();

    public WhyReplicaResponse Why { get; set; } = new();

    /// <summary>The end that the server reports for every run.</summary>
    public WatchRunResponse Run { get; set; } = new();

    /// <summary>The directory in which the user types the commands.</summary>
    public string? Directory { get; set; }

    public bool HasTerminal { get; set; }

    public bool IsInCi { get; set; }

    public RpcException? Refusal { get; set; }

    /// <summary>The clock of the command line.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    public static async Task<FakeCluster> StartAsync(TimeProvider? time = null)
    {
        var cluster = new FakeCluster { Time = time ?? TimeProvider.System };
        await cluster._host.StartAsync();
        var address = cluster._host.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Single();
        cluster._channel = GrpcChannel.ForAddress(address);
        return cluster;
    }

    public async Task<(int ExitCode, string Output, string Error)> OrcAsync(string[] arguments, byte[]? input = null)
    {
        using var output = new MemoryStream();
        var (exitCode, error) = await OrcAsync(arguments, output, input);
        return (exitCode, Encoding.UTF8.GetString(output.ToArray()), error);
    }

    public async Task<(int ExitCode, string Error)> OrcAsync(string[] arguments, Stream output, byte[]? input = null)
    {
        using var error = new MemoryStream();
        var streams = new Streams(new MemoryStream(input ?? []), output, error, Terminal: false, () => 80)
        {
            CanAsk = HasTerminal, IsInCi = IsInCi,
        };
        var shell = new Shell(streams, _ => _channel.CreateCallInvoker(), time: Time) { Directory = Directory };
        var exitCode = await shell.RunAsync(arguments);
        return (exitCode, Encoding.UTF8.GetString(error.ToArray()));
    }

    public RestorePreview? RestorePlan { get; set; }

    public override async Task RestoreCluster(
        RestoreClusterRequest request, IServerStreamWriter<RestoreStep> responseStream, ServerCallContext context)
    {
        Requests.Enqueue(request);
        if (request.ShowsPlan && RestorePlan is not null)
            await responseStream.WriteAsync(new RestoreStep { Plan = RestorePlan });
        await responseStream.WriteAsync(
            request.Confirmed ? new RestoreStep { Result = Restored } : new() { Consequences = { "n1 is removed" } });
    }

    public override Task<RemoveNodeResponse> RemoveNode(RemoveNodeRequest request, ServerCallContext context) =>
        Answer(request, new RemoveNodeResponse());

    public override Task<BackupRecord> ScheduleBackups(ScheduleBackupsRequest request, ServerCallContext context)
    {
        Requests.Enqueue(request);
        return Task.FromResult(Backups);
    }

    public override Task<VolumeSchedule> ScheduleVolumeBackups(
        ScheduleVolumeRequest request, ServerCallContext context) =>
        Answer(request, new VolumeSchedule { Record = Backups });

    public PolicyStatus Policy { get; } = new PolicyStatus { Policy = new StackPolicy { Stack = "shop" } };

    public override Task<PolicyStatus> UpdatePolicy(UpdatePolicyRequest request, ServerCallContext context) =>
        Answer(request, Policy);

    public override Task<PlanStackResponse> PlanStack(PlanStackRequest request, ServerCallContext context) =>
        Answer(request, new PlanStackResponse { Actions = { Applied.Actions }, Warnings = { Applied.Warnings } });

    public override Task<ApplyStackResponse> ApplyStack(ApplyStackRequest request, ServerCallContext context) => Answer(request, Applied);

    public override Task<SwitchStackResponse> StopStack(SwitchStackRequest request, ServerCallContext context) =>
        Answer(request, new SwitchStackResponse());

    public override Task<Belongings> ListBelongings(ListBelongingsRequest request, ServerCallContext context) =>
        Task.FromResult(new Belongings());

    public override Task<RemoveStackResponse> RemoveStack(RemoveStackRequest request, ServerCallContext context) => Answer(request, new RemoveStackResponse());

    public override Task<ListServicesResponse> ListServices(ListServicesRequest request, ServerCallContext context) =>
        Answer(request, new ListServicesResponse { Services = { Services } });

    public override Task<ScaleServiceResponse> ScaleService(ScaleServiceRequest request, ServerCallContext context) => Answer(request, new ScaleServiceResponse { Revision = 1 });

    public override Task<SteerRolloutResponse> SteerRollout(SteerRolloutRequest request, ServerCallContext context) =>
        Answer(request, new SteerRolloutResponse { Revision = 1, Service = Services.Single(s => s.Service.Id == request.Service).Service });

    public override Task<ListReplicasResponse> ListReplicas(ListReplicasRequest request, ServerCallContext context) =>
        Answer(request, new ListReplicasResponse { Replicas = { Replicas } });

    public override Task<WhyReplicaResponse> WhyReplica(WhyReplicaRequest request, ServerCallContext context) => Answer(request, Why);

    public override Task<ListNodesResponse> ListNodes(ListNodesRequest request, ServerCallContext context) => Answer(request, new ListNodesResponse { Nodes = { Nodes }, LockedServers = { LockedServers } });

    public override Task<UpdateNodeResponse> UpdateNode(UpdateNodeRequest request, ServerCallContext context) =>
        Answer(request, new UpdateNodeResponse { Node = new Node { Hostname = request.Node, Labels = { request.SetLabels } } });

    public override Task MoveVolumesAway(
        MoveVolumesAwayRequest request, IServerStreamWriter<VolumeProgress> responseStream,
        ServerCallContext context) => Task.CompletedTask;

    public override Task<Forecast> ForecastLoss(ForecastLossRequest request, ServerCallContext context) =>
        Forecast is null ? base.ForecastLoss(request, context) : Answer(request, Forecast);

    public override Task<Forecast> ForecastDrain(ForecastDrainRequest request, ServerCallContext context) =>
        Forecast is null ? base.ForecastDrain(request, context) : Answer(request, Forecast);

    public override Task<UpdateClusterResponse> UpdateCluster(UpdateClusterRequest request, ServerCallContext context) =>
        Answer(request, new UpdateClusterResponse
        {
            Rebalance = request.Update.Rebalance, RebalanceAfterMs = request.Update.RebalanceAfterMs,
            Defaults = request.Update.Defaults,
        });

    public override Task<AddRegistryUserResponse> AddRegistryUser(
        AddRegistryUserRequest request, ServerCallContext context) =>
        Answer(request, new AddRegistryUserResponse
        {
            User = new RegistryUser { Name = request.Name, Right = RegistryRight.Push },
            Password = $"secret-of-{request.Name}",
        });

    public override Task<ListRegistryUsersResponse> ListRegistryUsers(
        ListRegistryUsersRequest request, ServerCallContext context) =>
        Answer(request, new ListRegistryUsersResponse
        {
            Users = { new RegistryUser { Name = "ci", Right = RegistryRight.Push } },
        });

    public override Task<DeleteRegistryUserResponse> DeleteRegistryUser(
        DeleteRegistryUserRequest request, ServerCallContext context) =>
        Answer(request, new DeleteRegistryUserResponse());

    public override Task<ListOutdatedResponse> ListOutdated(ListOutdatedRequest request, ServerCallContext context) =>
        Answer(request, new ListOutdatedResponse { Images = { Outdated } });

    public override Task<UpdateImageResponse> UpdateImage(UpdateImageRequest request, ServerCallContext context) =>
        Answer(request, new UpdateImageResponse
        {
            Service = "shop/db", Digest = "sha256:12", Revision = 1,
            DataSteps = { "saved shop_data in a snapshot" },
        });

    public override Task<ListRegistryResponse> ListRegistry(ListRegistryRequest request, ServerCallContext context) =>
        Answer(request, new ListRegistryResponse
        {
            Repositories = { new RepositoryStatus { Name = "shop/web", Tags = 2, PushedMs = 1 } },
            Images =
            {
                new RegistryImage
                {
                    Tag = "latest", Digest = "sha256:12", Size = 1024, ChangedMs = 1, Nodes = { "n1", "n2" },
                },
                new RegistryImage { Digest = "sha256:34", ChangedMs = 1 },
            },
        });

    public override Task<RemoveFromRegistryResponse> RemoveFromRegistry(
        RemoveFromRegistryRequest request, ServerCallContext context) =>
        Answer(request, new RemoveFromRegistryResponse());

    public override Task<CreateSecretResponse> CreateSecret(CreateSecretRequest request, ServerCallContext context) =>
        Answer(request, new CreateSecretResponse());

    public override Task<ExamineResponse> Examine(ExamineRequest request, ServerCallContext context) =>
        Answer(request, new ExamineResponse { Findings = { Findings }, Examined = { "a", "b" } });

    public override Task<LockClusterResponse> LockCluster(LockClusterRequest request, ServerCallContext context) =>
        Answer(request, new LockClusterResponse
        {
            UnlockKey = request.Verb == LockVerb.LockOff ? "" : "ORC-1-unlock-abc", Missed = { LockedServers.Select(s => $"{s}: no answer") },
        });

    public override Task<GetClusterInfoResponse> GetClusterInfo(GetClusterInfoRequest request, ServerCallContext context) => Answer(request, Info);

    public override Task<UnlockClusterResponse> UnlockCluster(UnlockClusterRequest request, ServerCallContext context) =>
        Answer(request, new UnlockClusterResponse { Unlocked = { "server1", "server2" }, Missed = { LockedServers.Select(s => $"{s}: no answer") } });

    public override Task<ListClusterVolumesResponse> ListVolumes(ListClusterVolumesRequest request, ServerCallContext context) =>
        Task.FromResult(new ListClusterVolumesResponse { Volumes = { Volumes.Where(v => request.Names.Count == 0 || request.Names.Contains(v.Name)) } });

    public override Task<ListEndpointsResponse> ListEndpoints(ListEndpointsRequest request, ServerCallContext context) =>
        Answer(request, new ListEndpointsResponse { Endpoints = { Endpoints } });

    public override Task<ListNetworksResponse> ListNetworks(ListNetworksRequest request, ServerCallContext context) =>
        Task.FromResult(new ListNetworksResponse { Networks = { Networks } });

    public override Task<CreateNetworkResponse> CreateNetwork(CreateNetworkRequest request, ServerCallContext context) =>
        Answer(request, new CreateNetworkResponse { Network = new Network { Id = request.Network.Name, Subnet = request.Network.Subnet } });

    public override Task<RemoveClusterVolumeResponse> RemoveVolume(RemoveClusterVolumeRequest request, ServerCallContext context) =>
        Answer(request, new RemoveClusterVolumeResponse());

    public override Task<KeepVolumeResponse> KeepVolume(KeepVolumeRequest request, ServerCallContext context) => Answer(
        request,
        new KeepVolumeResponse
        {
            Volumes = { request.Name }, Hostname = request.Node, GivenUp = { "n2" }, Token = "t",
        });

    public override Task<ListReplacedFilesResponse> ListReplacedFiles(
        ListReplacedFilesRequest request, ServerCallContext context) =>
        Answer(request, new ListReplacedFilesResponse { Files = { Replaced } });

    public override Task<ListReplacedFilesResponse> RemoveReplacedFiles(
        RemoveReplacedFilesRequest request, ServerCallContext context) =>
        Answer(request, new ListReplacedFilesResponse());

    public override async Task RecoverVolume(
        RecoverVolumeRequest request, IServerStreamWriter<VolumeProgress> responseStream, ServerCallContext context)
    {
        await Answer(request, true);
        await responseStream.WriteAsync(new VolumeProgress { Step = "on n1 has the files", Sum = new VolumeSum() });
    }

    public override async Task MoveVolume(MoveVolumeRequest request, IServerStreamWriter<VolumeProgress> responseStream, ServerCallContext context)
    {
        await Answer(request, true);
        await responseStream.WriteAsync(new VolumeProgress { Step = "copies" });
        await responseStream.WriteAsync(new VolumeProgress { Step = $"is on {request.To}", Sum = new VolumeSum { Files = 3, Bytes = 2048 }, Left = "the old files are still there" });
    }

    public override async Task SnapshotVolume(SnapshotVolumeRequest request, IServerStreamWriter<VolumeData> responseStream, ServerCallContext context)
    {
        await responseStream.WriteAsync(new VolumeData { SizeBytes = 3 });
        await responseStream.WriteAsync(new VolumeData { Tar = Google.Protobuf.ByteString.CopyFromUtf8("tar") });
        if (Refusal is not null)
            throw Refusal;
        await responseStream.WriteAsync(new VolumeData { Sum = new VolumeSum { Files = 1, Bytes = 3 } });
    }

    public override async Task RestoreVolume(IAsyncStreamReader<RestoreVolumeRequest> requestStream, IServerStreamWriter<VolumeProgress> responseStream, ServerCallContext context)
    {
        var bytes = 0L;
        while (await requestStream.MoveNext() && requestStream.Current.Data?.KindCase != VolumeData.KindOneofCase.End)
            bytes += requestStream.Current.Data?.Tar.Length ?? 0;
        await responseStream.WriteAsync(new VolumeProgress { Step = "is on n1", Sum = new VolumeSum { Files = 1, Bytes = bytes } });
    }

    public override async Task WatchStack(WatchStackRequest request, IServerStreamWriter<WatchStackResponse> responseStream, ServerCallContext context)
    {
        foreach (var picture in Pictures)
            await responseStream.WriteAsync(picture);
        await Task.Delay(Timeout.Infinite, context.CancellationToken).ContinueWith(_ => { }, TaskScheduler.Default);
    }

    public override Task<StartRunResponse> StartRun(StartRunRequest request, ServerCallContext context) => Answer(request, new StartRunResponse { Run = "run/tool@r1" });

    public override Task WatchRun(WatchRunRequest request, IServerStreamWriter<WatchRunResponse> responseStream, ServerCallContext context) => responseStream.WriteAsync(Run);

    public override Task<RemoveServiceResponse> RemoveService(RemoveServiceRequest request, ServerCallContext context) => Answer(request, new RemoveServiceResponse());

    public StatusCode LogFailure { get; set; } = StatusCode.Unavailable;

    public override async Task Logs(LogsRequest request, IServerStreamWriter<LogLine> responseStream, ServerCallContext context)
    {
        Requests.Enqueue(request);
        foreach (var line in Lines)
            await responseStream.WriteAsync(line);
        if (Requests.OfType<LogsRequest>().Count() <= LogBreaks)
            throw new RpcException(new Status(LogFailure, "the server goes away"));
    }

    /// <summary>Runs "cat" (echoes its input), "sleep" (until interrupted) and "fail".</summary>
    public override async Task Exec(IAsyncStreamReader<ExecInput> requestStream, IServerStreamWriter<ExecOutput> responseStream, ServerCallContext context)
    {
        await requestStream.MoveNext();
        var start = requestStream.Current.Start;
        Requests.Enqueue(start);
        if (start.Command[0] == "fail")
        {
            await responseStream.WriteAsync(new ExecOutput { Error = "there is no such program" });
            return;
        }
        await foreach (var message in requestStream.ReadAllAsync())
        {
            if (message.KindCase == ExecInput.KindOneofCase.Stdin)
                await responseStream.WriteAsync(new ExecOutput { Stdout = message.Stdin });
            else
                break;
        }
        await responseStream.WriteAsync(new ExecOutput { ExitCode = 7 });
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await _host.DisposeAsync();
    }

    private Task<T> Answer<T>(object request, T answer)
    {
        Requests.Enqueue(request);
        return Refusal is null ? Task.FromResult(answer) : Task.FromException<T>(Refusal);
    }
}
