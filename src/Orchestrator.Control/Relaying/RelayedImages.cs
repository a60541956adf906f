using Google.Protobuf;
using Grpc.Core;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Secrets;
using Orchestrator.Model;
using Orchestrator.Model.Images;

namespace Orchestrator.Control.Relaying;

/// <summary>Passes the calls about images for a build or a migration on to the node that the client names.
/// </summary>
internal sealed class RelayedImages(NodeRelay relay, NodeLogins logins)
{
    private static readonly TimeSpan s_reportTime = TimeSpan.FromSeconds(5), s_pause = TimeSpan.FromMilliseconds(20);

    public void Bind(MethodBinder api)
    {
        api.Unary<ImageName, LocalImage>("LocalImages/Inspect", InspectAsync);
        api.Unary<ListImagesRequest, ListImagesResponse>("LocalImages/List", ListAsync);
        api.Unary<DiskUsageRequest, DiskUsageResponse>("LocalImages/DiskUsage", MeasureAsync);
        api.Upload<CopyChunk, ListImagesResponse>("LocalImages/Load", LoadAsync);
        api.Unary<TagImageRequest, LocalImage>("LocalImages/Tag", TagAsync);
        api.Unary<PruneImagesRequest, PruneImagesResponse>("LocalImages/Prune", PruneAsync);
        api.Unary<LocalRemovals, DryRunResult>("LocalDryRuns/Remove", ListRemovalsAsync);
        api.Unary<JoinImagesRequest, LocalImage>("LocalImages/Join", JoinAsync);
        api.Stream<PullImageRequest, PullImageResponse>(
            "LocalImages/Pull", (request, answers, call) => LendAsync(request.Reference, request, answers, call));
        api.Stream<PushImageRequest, PushImageResponse>("LocalImages/Push", PushAsync);
        api.Stream<SaveImagesRequest, CopyChunk>("LocalImages/Save", SaveAsync);
        api.Stream<ImageName, CopyChunk>("LocalImages/ExportImage", ExportImageAsync);
    }

    private async Task<LocalImage> InspectAsync(ImageName request, ServerCallContext context)
    {
        request.Name = relay.Confine(context).CheckImage(request.Name);
        return await relay.AskAsync<LocalImage>(await relay.FindNamedAsync(context), NodeRelay.Only(request), context);
    }

    // The configuration of an image may have passwords in its variables.
    private async Task<ListImagesResponse> ListAsync(ListImagesRequest request, ServerCallContext context)
    {
        var answer = await relay.AskAsync<ListImagesResponse>(
            await relay.FindNamedAsync(context), NodeRelay.Only(request), context);
        foreach (var image in answer.Images)
            image.Config = ByteString.Empty;
        return answer;
    }

    private async Task<DiskUsageResponse> MeasureAsync(DiskUsageRequest request, ServerCallContext context) =>
        await relay.AskAsync<DiskUsageResponse>(await relay.FindNamedAsync(context), NodeRelay.Only(request), context);

    private async Task<ListImagesResponse> LoadAsync(IAsyncStreamReader<CopyChunk> requests,
        ServerCallContext context) =>
        await relay.AskAsync<ListImagesResponse>(await relay.FindNamedAsync(context), requests.ReadAllAsync(), context);

    private async Task<LocalImage> TagAsync(TagImageRequest request, ServerCallContext context) =>
        await relay.AskAsync<LocalImage>(await relay.FindNamedAsync(context), NodeRelay.Only(request), context);

    private async Task<PruneImagesResponse> PruneAsync(PruneImagesRequest request, ServerCallContext context) =>
        await relay.AskAsync<PruneImagesResponse>(
            await relay.FindNamedAsync(context), NodeRelay.Only(request), context);

    // The servers pass on no other removals than these prunes.
    private async Task<DryRunResult> ListRemovalsAsync(LocalRemovals request, ServerCallContext context)
    {
        var prunes = new LocalRemovals { PruneImages = request.PruneImages, PruneCache = request.PruneCache };
        return prunes.Equals(request)
            ? await relay.AskAsync<DryRunResult>(await relay.FindNamedAsync(context), NodeRelay.Only(prunes), context)
            : throw Refusals.Invalid("the servers pass on only prune_images and prune_cache");
    }

    // Nodes copy the images that an index names, so a deployer may name only its own. The nodes report these a moment
    // after their builds.
    private async Task<LocalImage> JoinAsync(JoinImagesRequest request, ServerCallContext context)
    {
        if (request.Members.Count > SharingNode.MembersMost || request.Names.Count > SharingNode.NamesMost)
            throw Refusals.Invalid(
                $"an index may have {SharingNode.MembersMost} images and {SharingNode.NamesMost} names");
        var names = request.Names.Select(relay.Confine(context).CheckImage);
        var join = new JoinImagesRequest { Names = { names }, Members = { request.Members } };
        var started = TimeProvider.System.GetTimestamp();
        while (join.Members.FirstOrDefault(member => !relay.Confine(context).MayJoin(member.Digest)) is { } foreign)
        {
            if (TimeProvider.System.GetElapsedTime(started) > s_reportTime)
                throw Refusals.Denied($"permission denied: image {foreign.Digest} was not built for this stack");
            await Task.Delay(s_pause, context.CancellationToken);
        }
        return await relay.AskAsync<LocalImage>(await relay.FindBuilderAsync(context), NodeRelay.Only(join), context);
    }

    private Task PushAsync(
        PushImageRequest request, IServerStreamWriter<PushImageResponse> responses, ServerCallContext context)
    {
        request.Reference = relay.Confine(context).CheckImage(request.Reference);
        return LendAsync(request.Reference, request, responses, context);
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

    private async Task LendAsync<T>(
        string image, IMessage request, IServerStreamWriter<T> responses, ServerCallContext context)
        where T : IMessage<T>, new()
    {
        var node = await relay.FindNamedAsync(context);
        using var loan = logins.Lend(node.Id, image);
        await relay.CallAsync<T>(node, NodeRelay.Only(request), responses.WriteAsync, context);
    }

    private async Task PassAsync<T>(IMessage request, IServerStreamWriter<T> responses, ServerCallContext context)
        where T : IMessage<T>, new() => await relay.CallAsync<T>(
            await relay.FindNamedAsync(context), NodeRelay.Only(request), responses.WriteAsync, context);
}
