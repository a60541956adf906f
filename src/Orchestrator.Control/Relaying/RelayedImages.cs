using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Model;

namespace Orchestrator.Control.Relaying;

/// <summary>Passes the calls about images for a build or a migration on to the node that the client names.
/// </summary>
internal sealed class RelayedImages(NodeRelay relay)
{
    public void Bind(MethodBinder api)
    {
        api.Unary<ImageName, LocalImage>("LocalImages/Inspect", InspectAsync);
        api.Upload<CopyChunk, ListImagesResponse>("LocalImages/Load", LoadAsync);
        api.Unary<TagImageRequest, LocalImage>("LocalImages/Tag", TagAsync);
        api.Stream<PushImageRequest, PushImageResponse>("LocalImages/Push", PushAsync);
        api.Stream<SaveImagesRequest, CopyChunk>("LocalImages/Save", SaveAsync);
        api.Stream<ImageName, CopyChunk>("LocalImages/ExportImage", ExportImageAsync);
    }

    private async Task<LocalImage> InspectAsync(ImageName request, ServerCallContext context)
    {
        request.Name = relay.Confine(context).CheckImage(request.Name);
        return await relay.AskAsync<LocalImage>(await relay.FindNamedAsync(context), NodeRelay.Only(request), context);
    }

    private async Task<ListImagesResponse> LoadAsync(IAsyncStreamReader<CopyChunk> requests,
        ServerCallContext context) =>
        await relay.AskAsync<ListImagesResponse>(await relay.FindNamedAsync(context), requests.ReadAllAsync(), context);

    private async Task<LocalImage> TagAsync(TagImageRequest request, ServerCallContext context) =>
        await relay.AskAsync<LocalImage>(await relay.FindNamedAsync(context), NodeRelay.Only(request), context);

    private Task PushAsync(
        PushImageRequest request, IServerStreamWriter<PushImageResponse> responses, ServerCallContext context)
    {
        request.Reference = relay.Confine(context).CheckImage(request.Reference);
        return PassAsync(request, responses, context);
    }

    private Task SaveAsync(
        SaveImagesRequest request, IServerStreamWriter<CopyChunk> responses, ServerCallContext context)
    {
        var names = request.Names.Select(relay.Confine(context).CheckImage);
        return PassAsync(new SaveImagesRequest { Names = { names }, Platform = request.Platform }, responses, context);
    }

    private Task ExportImageAsync(
        ImageName request, IServerStreamWriter<CopyChunk> responses, ServerCallContext context)
    {
        request.Name = relay.Confine(context).CheckImage(request.Name);
        return PassAsync(request, responses, context);
    }

    private async Task PassAsync<T>(IMessage request, IServerStreamWriter<T> responses, ServerCallContext context)
        where T : IMessage<T>, new() => await relay.CallAsync<T>(
            await relay.FindNamedAsync(context), NodeRelay.Only(request), responses.WriteAsync, context);
}
