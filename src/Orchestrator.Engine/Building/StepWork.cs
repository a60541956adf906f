using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Building.Caching;
using Orchestrator.Engine.Building.Copying;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Engine.Building.Running;
using Orchestrator.Engine.Building.Sources;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building;

/// <summary>Prepares a step: computes its key, and returns the work that makes its layer.</summary>
/// <param name="session">The build.</param>
/// <param name="files">The files of the stage so far.</param>
/// <param name="usesCache">False: the step runs again.</param>
/// <param name="reporter">Receives the progress.</param>
internal sealed class StepWork(BuildSession session, StageFiles files, bool usesCache, StepReporter reporter)
{
    /// <summary>The platform of the stage.</summary>
    public required Platform Platform { get; init; }

    private ImageStore Images => session.Machine.Images;

    private DateTimeOffset Now => session.Epoch ?? session.Machine.Options.Clock.GetUtcNow();

    /// <summary>Tells whether several builds can share one run of the step. A step that needs something of its caller
    /// would fail when this caller leaves.</summary>
    public static bool CanBeShared(BuildStep step) => step is RunStep run
        && run.Mounts.All(m => m.Kind is RunMountKind.Tmpfs or RunMountKind.Cache && m.From is null);

    public async Task<PreparedStep> PrepareAsync(BuildStep step, ExecutionParameters config)
    {
        using var key = BeginKey(step.GetType().Name);
        key.Add(session.Epoch?.ToUnixTimeSeconds() ?? -1);
        return step switch
        {
            RunStep run => await PrepareAsync(run, key),
            CopyStep copy => await PrepareAsync(copy, key),
            DirectoryStep directory => Prepare(directory, config.User ?? "", key),
            _ => Nothing(AddSetting(step, key)),
        };
    }

    private StepKey BeginKey(string kind) => new(session.Request.Scope is { } scope ? $"{kind} in {scope.Name}" : kind);

    private StepKey AddSetting(BuildStep step, StepKey key)
    {
        files.AddTo(key);
        return key.Add(step.History);
    }

    private static PreparedStep Nothing(StepKey key) => new(key.Finish(), (_, _) => Task.FromResult<string?>(null));

    private PreparedStep Prepare(DirectoryStep step, string user, StepKey key)
    {
        var image = new LayerView(files.DirectoriesIn(Images));
        if (image.Find(step.Path) is { } found && FileSystem.Status(found) is { Kind: FileKind.Directory })
            return Nothing(AddSetting(step, key));
        var copy = new CopyStep(step.Line, step.Text, step.History)
        {
            Sources = [],
            Destination = step.Path + "/",
            Owner = user.Length > 0 ? user : null,
        };
        var work = new CopyWork(copy, image, Now, reporter.Warn);
        work.AddTo(key);
        var tree = new ContextTree([], session.Machine.Contents);
        var empty = new CopyPart(tree, [new SourceSearch(tree).FindPath("/")]);
        return new PreparedStep(
            key.Finish(), async (_, stop) => await work.RunAsync(Images, [(empty, work.Plan(empty))], stop));
    }

    private async Task<PreparedStep> PrepareAsync(CopyStep step, StepKey key)
    {
        var work = new CopyWork(step, new LayerView(files.DirectoriesIn(Images)), Now, reporter.Warn);
        var quick = await FindQuickKeyAsync(step, work);
        // If the quick key is in the cache, the copied files need not be read. But an image with cache keys for other
        // machines needs the usual key. The quick key depends on layers that only this machine has.
        if (usesCache && !session.Request.WritesCache && quick is { } known
            && session.Machine.Runs.Find(known, session.Holds) is not null)
            return new PreparedStep(known, (_, _) => throw StepRuns.Removed);
        work.AddTo(key);
        var sources = session.Own(new CopySources(session, reporter));
        var plans = new List<(CopyPart Part, CopyPlan Plan)>();
        var parts = await sources.FindAsync(step);
        if (work.Overwrites(parts))
            reporter.Warn($"several files are copied to {step.Destination}, and the last one stays; end it with /");
        foreach (var part in parts)
        {
            var plan = work.Plan(part);
            work.AddTo(key.Add(part.Unpacks ? 1 : 0), plan);
            // The paths in an archive are unknown so far, so any file of the image may matter.
            if (part.Unpacks && plan.Files.Any(file => file.Name is not null))
                files.AddTo(key);
            plans.Add((part, plan));
        }
        return new PreparedStep(key.Finish(), async (_, stop) => await work.RunAsync(Images, plans, stop))
        {
            QuickKey = quick,
        };
    }

    /// <summary>Returns a key that depends on the layers of both stages, and not on the copied files, which take
    /// long to read. If the layers change but the copied files do not, the usual key finds the result.</summary>
    private async Task<Digest?> FindQuickKeyAsync(CopyStep step, CopyWork work)
    {
        if (step.From is null || step.Files.Count > 0 || session.IsContext(step.From))
            return null;
        using var key = BeginKey("copy from layers");
        key.Add(session.Epoch?.ToUnixTimeSeconds() ?? -1).Add(step.Sources).Add(step.IsAdd ? 1 : 0);
        work.AddTo(key);
        files.AddTo(key);
        (await session.GetFilesAsync(step.From, reporter)).AddTo(key);
        return key.Finish();
    }

    private async Task<PreparedStep> PrepareAsync(RunStep step, StepKey key)
    {
        var sources = new List<MountFiles?>();
        foreach (var mount in step.Mounts)
            sources.Add(await new MountSources(session, reporter).FindAsync(mount));
        files.AddTo(key);
        RunKey.AddTo(key, step, sources, session.Request);
        var request = new RunRequest
        {
            Step = session.Request.Branch?.Separate(step) ?? step,
            Layers = files.DirectoriesIn(Images),
            Platform = Platform,
            Sources = sources,
            Network = session.Request.Network,
            Egress = session.Request.Egress,
            Hosts = session.Request.Hosts,
            Isolation = session.Request.Isolation,
            Limits = session.Request.Limits,
            Secrets = await MountedLogins.FindSecretsAsync(step, session.Request, session.Stop),
            SshIds = await MountedLogins.FindSshIdsAsync(step, session.Request, session.Stop),
            ConnectSsh = session.Caller.ConnectSshAsync,
        };
        return new PreparedStep(
            key.Finish(), async (output, stop) => await session.Machine.Commands.RunAsync(request, output, stop));
    }
}
