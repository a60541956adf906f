using Grpc.Core;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;

namespace Orchestrator.Agent.LocalApi;

/// <summary>The gRPC service for checkpoints of this machine's containers.</summary>
internal sealed class CheckpointsEndpoint(ContainerCheckpoints checkpoints) : LocalCheckpoints.LocalCheckpointsBase
{
    public override async Task<CheckpointName> Create(CreateCheckpointRequest request, ServerCallContext context)
    {
        await checkpoints.CreateAsync(request.Container, request.Name, request.LeaveRunning);
        return new CheckpointName { Container = request.Container, Name = request.Name };
    }

    public override Task<ListCheckpointsResponse> List(LocalName request, ServerCallContext context)
    {
        var all = checkpoints.List(request.Name).Select(
            c => new LocalCheckpoint { Name = c.Name, CreatedAtUnixMs = c.CreatedAtUnixMs, SizeBytes = c.SizeBytes });
        return Task.FromResult(new ListCheckpointsResponse { Checkpoints = { all } });
    }

    public override async Task<CheckpointName> Remove(CheckpointName request, ServerCallContext context)
    {
        await checkpoints.RemoveAsync(request.Container, request.Name);
        return request;
    }

    public override async Task<CheckpointName> Restore(CheckpointName request, ServerCallContext context)
    {
        await checkpoints.RestoreAsync(request.Container, request.Name);
        return request;
    }
}
