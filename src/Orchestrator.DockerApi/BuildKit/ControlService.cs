using Grpc.Core;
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
        // Steps have no labels or types, so a filter matches nothing.
        if (request.Filters.Any(filter => filter.Length > 0))
            return;
        var prune = new CachePrune(TimeSpan.FromTicks(Math.Max(0, request.KeepNs) / TimeSpan.NanosecondsPerTick))
        {
            KeepsShared = !request.All, KeepBytes = Math.Max(request.KeepBytes, request.MostBytes),
        };
        var (_, bytes) = await Task.Run(() => builder.Cache.Prune(prune), context.CancellationToken);
        await responseStream.WriteAsync(new CacheRecord { Id = "steps", Bytes = bytes }, context.CancellationToken);
    }
}
