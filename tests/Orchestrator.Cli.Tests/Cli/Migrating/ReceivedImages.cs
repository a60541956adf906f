using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Tests.Cli.Migrating;

/// <summary>The images of the node of a <see cref="ReceivingCluster"/>.</summary>
internal sealed class ReceivedImages(StepFaults faults) : LocalImages.LocalImagesBase
{
    public HashSet<string> Names { get; } = [];

    public override async Task<ListImagesResponse> Load(
        IAsyncStreamReader<CopyChunk> requestStream, ServerCallContext context)
    {
        await requestStream.ReadAllAsync().CountAsync();
        faults.Pass(context.Method, ReceivingCluster.Fault);
        return new ListImagesResponse { Images = { new LocalImage() } };
    }

    public override Task<LocalImage> Tag(TagImageRequest request, ServerCallContext context)
    {
        faults.Change(context.Method, ReceivingCluster.Fault, () => Names.Add(request.Target));
        return Task.FromResult(new LocalImage());
    }

    public override Task<LocalImage> Inspect(ImageName request, ServerCallContext context) =>
        Names.Contains(request.Name) ? Task.FromResult(new LocalImage())
            : throw new RpcException(new Status(StatusCode.NotFound, request.Name));
}
