using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Tests.Cli.Migrating;

/// <summary>A cluster with the node "a" that remembers what a move has brought.</summary>
internal sealed class ReceivingCluster(StepFaults faults) : Api.ApiBase
{
    private readonly Node _node = new Node { Hostname = "a", Status = NodeStatus.NodeReady };
    private readonly Dictionary<string, ClusterVolume> _volumes = [];
    private readonly List<NetworkStatus> _networks = [];

    public static RpcException Fault => new RpcException(new Status(StatusCode.FailedPrecondition, "planted"));

    public Dictionary<string, string> Contents { get; } = [];

    public List<Stack> Stacks { get; } = [];

    public long FreeBytes { get; set; } = long.MaxValue;

    public override Task<GetClusterInfoResponse> GetClusterInfo(
        GetClusterInfoRequest request, ServerCallContext context) =>
        Read(context, new GetClusterInfoResponse());

    public override Task<ListNodesResponse> ListNodes(
        ListNodesRequest request, ServerCallContext context) =>
        Read(context, new ListNodesResponse { Nodes = { _node } });

    public override Task<ListStacksResponse> ListStacks(
        ListStacksRequest request, ServerCallContext context) =>
        Read(context, new ListStacksResponse { Stacks = { Stacks } });

    public override Task<ListClusterVolumesResponse> ListVolumes(
        ListClusterVolumesRequest request, ServerCallContext context) =>
        Read(context, new ListClusterVolumesResponse { Volumes = { _volumes.Values } });

    public override Task<ListNetworksResponse> ListNetworks(
        ListNetworksRequest request, ServerCallContext context) =>
        Read(context, new ListNetworksResponse { Networks = { _networks } });

    public override Task<PlanStackResponse> PlanStack(
        PlanStackRequest request, ServerCallContext context) =>
        Read(context, new PlanStackResponse());

    public override Task<CreateNetworkResponse> CreateNetwork(
        CreateNetworkRequest request, ServerCallContext context) =>
        Change(context, new CreateNetworkResponse(), () =>
            _networks.Add(new NetworkStatus { Network = new Network { Id = request.Network.Name } }));

    public override Task<ApplyStackResponse> ApplyStack(
        ApplyStackRequest request, ServerCallContext context) =>
        Change(context, new ApplyStackResponse(), () => Stacks.Add(new Stack { Spec = request.Spec }));

    public override async Task WatchStack(
        WatchStackRequest request, IServerStreamWriter<WatchStackResponse> responseStream, ServerCallContext context)
    {
        await responseStream.WriteAsync(await Read(context, new WatchStackResponse { Exists = true }));
        await Task.Delay(Timeout.Infinite, context.CancellationToken);
    }

    public override async Task RestoreVolume(
        IAsyncStreamReader<RestoreVolumeRequest> requestStream, IServerStreamWriter<VolumeProgress> responseStream,
        ServerCallContext context)
    {
        var parts = await requestStream.ReadAllAsync().ToListAsync();
        var answer = new VolumeProgress { Sum = new VolumeSum(), Place = new VolumePlace { FreeBytes = FreeBytes } };
        await responseStream.WriteAsync(
            await (parts[0].Start.OnlyChecks ? Read(context, answer) : Change(context, answer, () => Store(parts))));
    }

    private void Store(List<RestoreVolumeRequest> parts)
    {
        var (name, copy) = (parts[0].Start.Name, new VolumeCopy { Arrival = $"{faults.Passed.Count}" });
        _volumes[name] = new ClusterVolume { Name = name, Hostname = _node.Hostname, Copy = copy };
        Contents[name] = string.Concat(parts.Select(part => part.Data?.Tar.ToStringUtf8()));
    }

    private Task<T> Read<T>(ServerCallContext context, T answer)
    {
        faults.Pass(context.Method, Fault);
        return Task.FromResult(answer);
    }

    private Task<T> Change<T>(ServerCallContext context, T answer, Action change) =>
        faults.Change(context.Method, Fault, () =>
        {
            change();
            return Task.FromResult(answer);
        });
}
