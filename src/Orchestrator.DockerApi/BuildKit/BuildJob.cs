using Orchestrator.Engine;
using Orchestrator.Local.Builds;
using Orchestrator.Local.UseCases;
using Orchestrator.Oci;
using Orchestrator.Oci.Registry;

namespace Orchestrator.DockerApi.BuildKit;

/// <summary>One build of a client, from its request until its outputs are written.</summary>
/// <param name="left">Tells that the client has left.</param>
internal sealed class BuildJob(BuildJobs jobs, JobRequest request, CancellationToken left)
{
    private readonly TaskCompletionSource<FrontendEnd> _end =
        new TaskCompletionSource<FrontendEnd>(TaskCreationOptions.RunContinuationsAsynchronously);

    public BuildProgress Progress { get; } = new BuildProgress(request.Id, jobs.Machine.Images.Clock);

    private BuildOutputs Outputs => field ??= new BuildOutputs(request, jobs.Machine.Images);

    public async Task<JobResult> RunAsync()
    {
        try
        {
            Outputs.Check();
            var image = request.Frontend.Length > 0 || request.Graph?.Nodes.Count > 0
                ? await BuildAsync(
                    new FrontendRequest { Frontend = request.Frontend, Options = { request.Options } }, left)
                : ImageOf(await _end.Task.WaitAsync(left));
            return image is { } built
                ? await Outputs.WriteAsync(built, await jobs.Sessions.FindAsync(request.Session, left), Progress, left)
                : new JobResult();
        }
        finally
        {
            Progress.End();
        }
    }

    public async Task<Digest> BuildAsync(FrontendRequest asked, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, left);
        Outputs.Check();
        var options = FrontendOptions.Read(asked, request.Cache ?? new CacheSettings(), Progress.Warn);
        var session = await jobs.Sessions.FindAsync(request.Session, stop.Token);
        using var caller = new SessionBuild(jobs, session, asked.Options, Progress);
        options.Tags.Add(Outputs.Tags);
        options.Dockerfile = await caller.ReadDockerfileAsync(options.DockerfileName, stop.Token);
        var registries = jobs.Machine.Images.Registries;
        var build = new RequestedBuild(options, registries).ToRequest() with
        {
            FindSecretAsync = session.FindSecretAsync,
            HasSshAgentAsync = session.HasSshAgentAsync,
            FindRegistryAsync = async (image, ended) => await session.FindLoginAsync(image.Registry, ended) is { } login
                ? new RegistryClient(registries.With(image, login)) : null,
        };
        return (await jobs.Builder.BuildAsync(build, caller, stop.Token)).Digest;
    }

    public void End(FrontendEnd end) => _end.TrySetResult(end);

    private static Digest? ImageOf(FrontendEnd end) => end switch
    {
        { Error: { } error } => throw new BuildException(error.Message),
        { Result.Reference.Id: { Length: > 0 } id } => Digest.Parse(id),
        _ => null,
    };
}
