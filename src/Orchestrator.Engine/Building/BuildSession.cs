using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Orchestrator.Dockerfiles;
using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Building.Caching;
using Orchestrator.Engine.Building.Running;
using Orchestrator.Engine.Building.Sources;
using Orchestrator.Engine.Images;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building;

/// <summary>The state of one running build, which its stages share. Each stage runs once, when another one or the
/// target needs it.</summary>
internal sealed class BuildSession : IDisposable
{
    private readonly ConcurrentDictionary<int, Lazy<Task<StageResult>>> _stages = [];
    private readonly ConcurrentDictionary<(string, Platform), Lazy<Task<StageResult>>> _images = [];
    private readonly ConcurrentDictionary<string, Lazy<Task<BuildContext>>> _contexts = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _stop;
    private readonly BaseImages _bases;
    private readonly ConcurrentBag<IDisposable> _owned = [];
    private readonly HashSet<string> _renewed = new(StringComparer.Ordinal);
    private int _steps;

    public BuildSession(
        BuildMachine machine, BuildRequest request, BuildPlan plan, IBuildCaller caller, CancellationToken cancellation)
    {
        (Machine, Request, Plan, Caller) = (machine, request, plan, caller);
        Holds = new BuildHolds(machine.Images);
        _bases = new BaseImages(machine.Images, request, Holds);
        CacheImages = new CacheImages(this);
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
    }

    public BuildMachine Machine { get; }

    public BuildRequest Request { get; }

    public BuildPlan Plan { get; }

    public IBuildCaller Caller { get; }

    public BuildHolds Holds { get; }

    public CacheImages CacheImages { get; }

    public CancellationToken Stop => _stop.Token;

    public DateTimeOffset? Epoch => Request.SourceDateEpoch ?? Plan.SourceDateEpoch;

    /// <summary>Takes over an object, such as a temporary directory, and disposes it when the build ends.</summary>
    public T Own<T>(T owned)
        where T : IDisposable
    {
        _owned.Add(owned);
        return owned;
    }

    public int NextStepId() => Interlocked.Increment(ref _steps);

    /// <summary>Runs all stages that the target needs. The first failure stops the others.</summary>
    public async Task<StageResult> RunAsync()
    {
        foreach (var image in Request.CacheImages)
            Request.Scope?.CheckImage(image, Machine.Images);
        var stages = Plan.NeededStages().Select(s => GetStageAsync(s.Index)).ToList();
        try
        {
            await foreach (var ended in Task.WhenEach(stages))
                await ended;
            return await GetStageAsync(Plan.Target.Index);
        }
        catch (Exception e)
        {
            await _stop.CancelAsync();
            await ((Task)Task.WhenAll(stages)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // A stage that waited for the failed one can end first. So throw the error of the failed one.
            if (e is OperationCanceledException { InnerException: { } reason }
                && reason is BuildException or DockerfileException)
                ExceptionDispatchInfo.Throw(reason);
            throw;
        }
    }

    /// <summary>Returns a stage, and runs it if nothing else has needed it before.</summary>
    public Task<StageResult> GetStageAsync(int index) => _stages.GetOrAdd(
        index, i => new(() => Task.Run(() => new StageBuild(this, Plan.Stages[i]).RunAsync(), Stop))).Value;

    /// <summary>Returns an image, and pulls it if it is missing.</summary>
    public Task<StageResult> GetImageAsync(string name, Platform platform, IProgress<PullProgress> progress) =>
        _images.GetOrAdd((name, platform), i => new(() => _bases.GetAsync(i.Item1, i.Item2, progress, Stop))).Value;

    /// <summary>Returns the files of a stage or an image.</summary>
    public async Task<StageFiles> GetFilesAsync(FileOrigin origin, IProgress<PullProgress> progress) =>
        (origin.Stage is { } stage ? await AwaitStageAsync(stage)
            : await GetImageAsync(origin.Name, Plan.Settings.TargetPlatform, progress)).Files;

    /// <summary>Tells whether the origin is a build context, and not a stage or an image.</summary>
    public bool IsContext(FileOrigin? origin) =>
        origin is null || (origin.Stage is null && Request.FileContexts.Contains(origin.Name));

    /// <summary>Returns a build context with at least the files that the sources can reach; null: the origin is a
    /// stage or an image.</summary>
    public async Task<ContextTree?> FindContextAsync(FileOrigin? origin, IReadOnlyList<string> sources)
    {
        if (!IsContext(origin))
            return null;
        var name = origin?.Name ?? "";
        var context = _contexts.GetOrAdd(
            string.Join('\0', sources.Prepend(name)), _ => new(() => Caller.GetContextAsync(name, sources, Stop)));
        return (await context.Value).Tree;
    }

    /// <summary>Empties the directory of a cache mount, once in this build.</summary>
    public void RenewCache(RunMount mount)
    {
        lock (_renewed)
            if (_renewed.Add(CacheDirectories.NameOf(mount)))
                Machine.Commands.Caches.Empty(mount);
    }

    /// <summary>Gets the missing contents of files from the caller.</summary>
    public async Task FetchAsync(IEnumerable<SourceFile> files, CancellationToken cancellation)
    {
        var missing = files.Where(f => f.Size > 0).Select(f => f.Content).OfType<Digest>().Distinct()
            .Where(c => !Machine.Contents.Has(c)).ToList();
        if (missing.Count > 0)
            await Caller.SendAsync(missing, cancellation);
    }

    public void Dispose()
    {
        foreach (var owned in _owned)
            owned.Dispose();
        Holds.Dispose();
        _stop.Dispose();
    }

    // If the other stage fails, the step that waits for it counts as cancelled. Otherwise the user would see an error
    // at both steps.
    private async Task<StageResult> AwaitStageAsync(int stage)
    {
        try
        {
            return await GetStageAsync(stage);
        }
        catch (Exception e) when (e is BuildException or DockerfileException)
        {
            throw new OperationCanceledException(e.Message, e);
        }
    }
}
