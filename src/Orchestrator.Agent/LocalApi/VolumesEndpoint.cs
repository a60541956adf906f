using Grpc.Core;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.Agent.LocalApi;

/// <summary>The gRPC service for volumes of this machine.</summary>
internal sealed class VolumesEndpoint(MachineVolumes volumes) : LocalVolumes.LocalVolumesBase
{
    public override Task<LocalVolume> Create(CreateVolumeRequest request, ServerCallContext context) =>
        Task.FromResult(volumes.Create(
            request.Name, new Dictionary<string, string>(request.Labels),
            new Dictionary<string, string>(request.Options)));

    public override Task<ListVolumesResponse> List(ListVolumesRequest request, ServerCallContext context) =>
        Task.FromResult(new ListVolumesResponse { Volumes = { volumes.List(request.Filters) } });

    public override Task<LocalVolume> Inspect(VolumeName request, ServerCallContext context) =>
        Task.FromResult(volumes.Inspect(request.Name));

    public override Task<LocalVolume> Remove(RemoveVolumeRequest request, ServerCallContext context) =>
        volumes.RemoveAsync(request.Name, request.Force);

    public override async Task<PruneVolumesResponse> Prune(PruneVolumesRequest request, ServerCallContext context)
    {
        var pruned = await volumes.PruneAsync(request.All, request.Filters);
        return new PruneVolumesResponse { Names = { pruned.Names }, Bytes = pruned.Bytes };
    }
}
