using Grpc.Core;
using Orchestrator.DockerApi.Images;
using Orchestrator.Engine.Building;
using Orchestrator.Local.UseCases;
using Orchestrator.Oci;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>Begins builds, and streams their progress.</summary>
internal sealed class ControlService(BuildJobs jobs, MachineUseCases machine, ImageBuilder builder)
    : Control.ControlBase
{
    public override Task<Workers> ListWorkers(NoFields request, ServerCallContext context)
    {
        var platform = new WorkerPlatform { Architecture = Platform.Current.Architecture, Os = Platform.Current.Os };
        var worker = new Worker { Id = "orchestrator", Platforms = { platform } };
        if (machine.Networks.List().FirstOrDefault(network => network.Name == "bridge") is { } bridge)
            worker.Labels["org.mobyproject.buildkit.worker.moby.host-gateway-ip"] = bridge.Gateway;
        return Task.FromResult(new Workers { All = { worker } });
    }

    public override Task<JobResult> Solve(JobRequest request, ServerCallContext context)
    {
        var job = new BuildJob(jobs, request, context.CancellationToken);
        return BuildJobs.ReportAsync(() => jobs.Running.OfferAsync(request.Id, job, job.RunAsync));
    }

    public override async Task Status(
        Named request, IServerStreamWriter<Progress> responseStream, ServerCallContext context)
    {
        var job = await BuildJobs.ReportAsync(() => jobs.Running.FindAsync(request.Name, context.CancellationToken));
        await foreach (var progress in job.Progress.ReadAllAsync(context.CancellationToken))
            await responseStream.WriteAsync(progress, context.CancellationToken);
    }

    public override Task Session(
        IAsyncStreamReader<Piece> requestStream, IServerStreamWriter<Piece> responseStream, ServerCallContext context)
    {
        var pieces = new PieceStream(requestStream, responseStream, null);
        return jobs.HoldSessionAsync(context.RequestHeaders.GetValue, pieces, pieces, context.CancellationToken);
    }

    public override async Task Prune(
        CachePruning request, IServerStreamWriter<CacheRecord> responseStream, ServerCallContext context)
    {
        var filters = new CacheFilters([.. request.Filters.SelectMany(all =>
            all.Replace("==", "=", StringComparison.Ordinal).Split(',', StringSplitOptions.RemoveEmptyEntries))]);
        if (filters.Warning is { } warning)
        {
            // The id is the only text of this answer that clients print.
            await responseStream.WriteAsync(new CacheRecord { Id = $"warning: {warning}" }, context.CancellationToken);
            return;
        }
        var prune = new CachePrune(TimeSpan.FromTicks(Math.Max(0, request.KeepNs) / TimeSpan.NanosecondsPerTick))
        {
            KeepsShared = !request.All, KeepBytes = Math.Max(request.KeepBytes, request.MostBytes),
            OnlyMounts = filters.OnlyMounts,
        };
        var (_, bytes) = await Task.Run(() => builder.Cache.Prune(prune), context.CancellationToken);
        var removed = new CacheRecord { Id = filters.OnlyMounts ? "mounts" : "steps", Bytes = bytes };
        await responseStream.WriteAsync(removed, context.CancellationToken);
    }

    public override Task ListenBuildHistory(
        NoFields request, IServerStreamWriter<NoFields> responseStream, ServerCallContext context) =>
        throw Missing("this engine keeps no history of builds; `docker history IMAGE` lists the steps of an image");

    public override Task<NoFields> DiskUsage(NoFields request, ServerCallContext context) =>
        throw Missing("this engine does not list its build cache; `docker system df` shows its size");

    private static RpcException Missing(string advice) => new(new Status(StatusCode.Unimplemented, advice));
}
