using Grpc.Core;
using Orchestrator.Engine.Images;
using Orchestrator.Local.UseCases;
using Orchestrator.Model;
using Orchestrator.Oci.Archives;
using Digest = Orchestrator.Oci.Digest;

namespace Orchestrator.Agent.LocalApi;

/// <summary>The gRPC service for images of this machine.</summary>
internal sealed class ImagesEndpoint(
    MachineImages images, ImagePushes pushes, ContainerCommits commits, ContainerFileCopies copies,
    MachineDiskUsage disk)
    : LocalImages.LocalImagesBase
{
    public override async Task Pull(
        PullImageRequest request, IServerStreamWriter<PullImageResponse> responses, ServerCallContext context)
    {
        var stop = context.CancellationToken;
        var pulled = await ReportedWork.RunAsync<PullProgress, PullResult>(
            progress => images.PullAsync(
                request.Reference, request.OnlyIfMissing, request.Login, progress, stop, request.Platform),
            report => responses.WriteAsync(new PullImageResponse { Layer = Show(report) }), stop);
        await responses.WriteAsync(new PullImageResponse { Image = pulled.Image, WasHere = pulled.WasHere });
    }

    public override async Task<ListImagesResponse> Load(
        IAsyncStreamReader<CopyChunk> requests, ServerCallContext context)
    {
        var stop = context.CancellationToken;
        var first = await requests.MoveNext(stop) ? requests.Current : new CopyChunk();
        await using var archive = CopyChunks.Read(requests, stop, first);
        return new ListImagesResponse { Images = { await images.LoadAsync(archive, stop, first.Platform) } };
    }

    public override Task<LocalImage> Tag(TagImageRequest request, ServerCallContext context) =>
        Task.FromResult(images.Tag(request.Source, request.Target));

    public override Task<LocalImage> Join(JoinImagesRequest request, ServerCallContext context) =>
        images.JoinAsync(request);

    public override Task<ListImagesResponse> List(ListImagesRequest request, ServerCallContext context) =>
        Task.FromResult(new ListImagesResponse { Images = { images.List(request.Filters) }, KnowsFilters = true });

    public override Task<LocalImage> Inspect(ImageName request, ServerCallContext context) =>
        Task.FromResult(images.Inspect(request.Name));

    public override Task<RemoveImageResponse> Remove(RemoveImageRequest request, ServerCallContext context)
    {
        var removed = images.Remove(request.Name);
        var response = new RemoveImageResponse { Untagged = { removed.Untagged } };
        if (removed.Digest is { } digest)
            response.Removed.Add(digest);
        return Task.FromResult(response);
    }

    public override Task<PruneImagesResponse> Prune(PruneImagesRequest request, ServerCallContext context)
    {
        var pruned = images.Prune(request.All, request.Filters);
        return Task.FromResult(new PruneImagesResponse { Removed = { pruned.Names }, Bytes = pruned.Bytes });
    }

    public override async Task<LocalImage> Commit(CommitRequest request, ServerCallContext context) =>
        images.Inspect((await commits.CommitAsync(request, context.CancellationToken)).Digest.ToString());

    public override Task<ImageHistoryResponse> History(ImageName request, ServerCallContext context) =>
        Task.FromResult(new ImageHistoryResponse { Steps = { images.GetHistory(request.Name) } });

    public override async Task Save(
        SaveImagesRequest request, IServerStreamWriter<CopyChunk> responses, ServerCallContext context)
    {
        await using var output = CopyChunks.Write(responses, context.CancellationToken);
        await images.SaveAsync(request.Names, output, context.CancellationToken, request.Platform);
    }

    public override async Task Push(
        PushImageRequest request, IServerStreamWriter<PushImageResponse> responses, ServerCallContext context)
    {
        var stop = context.CancellationToken;
        var digest = await ReportedWork.RunAsync<PushProgress, Digest>(
            progress => pushes.PushAsync(request, progress, stop),
            report => responses.WriteAsync(new PushImageResponse { Layer = Show(report) }), stop);
        await responses.WriteAsync(new PushImageResponse { Digest = digest.ToString() });
    }

    public override async Task Export(
        LocalName request, IServerStreamWriter<CopyChunk> responses, ServerCallContext context)
    {
        await using var output = CopyChunks.Write(responses, context.CancellationToken);
        await copies.ExportAsync(request.Name, output, context.CancellationToken);
    }

    public override async Task ExportImage(
        ImageName request, IServerStreamWriter<CopyChunk> responses, ServerCallContext context)
    {
        await using var output = CopyChunks.Write(responses, context.CancellationToken);
        await images.ExportAsync(request.Name, output, context.CancellationToken);
    }

    public override Task<DiskUsageResponse> DiskUsage(DiskUsageRequest request, ServerCallContext context) =>
        disk.MeasureAsync(context.CancellationToken);

    public override async Task Check(
        CheckImagesRequest request, IServerStreamWriter<CheckImagesResponse> responses, ServerCallContext context)
    {
        var stop = context.CancellationToken;
        var done = await images.CheckAsync(
            request.Full, fault => responses.WriteAsync(new CheckImagesResponse { Fault = fault }, stop), stop);
        await responses.WriteAsync(new CheckImagesResponse { Checked = done }, stop);
    }

    private static LayerProgress Show(PushProgress report) => new()
    {
        Layer = report.What,
        Stage = report.Bytes < report.Total ? "uploading" : "done",
        Bytes = report.Bytes,
        Total = report.Total,
    };

    private static LayerProgress Show(PullProgress report) => new()
    {
        Layer = report.Layer.ToString(),
        Stage = report.Stage.ToString().ToLowerInvariant(),
        Bytes = report.Bytes,
        Total = report.Total,
    };
}
