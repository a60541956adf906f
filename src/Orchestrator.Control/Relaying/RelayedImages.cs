using Grpc.Core;
using Orchestrator.Model;

namespace Orchestrator.Control.Relaying;

/// <summary>Passes the calls about images that belong to a build on to the node that the client names.</summary>
internal sealed class RelayedImages(NodeRelay relay) : LocalImages.LocalImagesBase
{
    public override async Task<LocalImage> Inspect(ImageName request, ServerCallContext context) =>
        await relay.AskAsync<LocalImage>(await relay.FindNamedAsync(context), NodeRelay.Only(request), context);

    public override async Task Push(
        PushImageRequest request, IServerStreamWriter<PushImageResponse> responses, ServerCallContext context) =>
        await relay.CallAsync<PushImageResponse>(
            await relay.FindNamedAsync(context), NodeRelay.Only(request), responses.WriteAsync, context);

    public override async Task Save(
        SaveImagesRequest request, IServerStreamWriter<CopyChunk> responses, ServerCallContext context) =>
        await relay.CallAsync<CopyChunk>(
            await relay.FindNamedAsync(context), NodeRelay.Only(request), responses.WriteAsync, context);

    public override async Task ExportImage(
        ImageName request, IServerStreamWriter<CopyChunk> responses, ServerCallContext context) =>
        await relay.CallAsync<CopyChunk>(
            await relay.FindNamedAsync(context), NodeRelay.Only(request), responses.WriteAsync, context);
}
