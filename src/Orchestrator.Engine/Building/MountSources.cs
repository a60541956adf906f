using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Building.Copying;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Engine.Building.Running;
using Orchestrator.Engine.Building.Sources;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Building;

/// <summary>Finds the sources of the mounts of a RUN step.</summary>
internal sealed class MountSources(BuildSession session, StepReporter reporter)
{
    /// <returns>Null if the mount needs no source.</returns>
    public async Task<MountFiles?> FindAsync(RunMount mount)
    {
        if (mount.Kind != RunMountKind.Bind && (mount.Kind != RunMountKind.Cache || mount.From is null))
            return null;
        if (await session.FindContextAsync(mount.From, [mount.Source]) is { } context)
            return OfContext(context, mount);
        var files = await session.GetFilesAsync(mount.From!, reporter);
        using var key = new StepKey("mount");
        files.AddTo(key);
        var layers = files.DirectoriesIn(session.Machine.Images);
        return new MountFiles(key.Finish().Hex, mount.Source, _ => Task.FromResult(layers));
    }

    // Copies the mounted files of the context into a layer. The cache keeps this layer, so the next build need not copy
    // them again.
    private MountFiles OfContext(ContextTree context, RunMount mount)
    {
        var found = new SourceSearch(context).FindPath(mount.Source);
        var isDirectory = found.File.Kind == FileKind.Directory;
        var copy = new CopyStep(0, "", "") { Sources = [], Destination = isDirectory ? "/" : "/file", IsLinked = true };
        var work = new CopyWork(copy, new([]), session.Epoch ?? DateTimeOffset.UnixEpoch, reporter.Warn);
        var part = new CopyPart(context, [found]) { FetchAsync = session.FetchAsync };
        var plan = work.Plan(part);
        using var key = new StepKey("context");
        plan.AddTo(key);
        var digest = key.Finish();
        return new MountFiles(digest.Hex, isDirectory ? "/" : "/file", async stop =>
        {
            var runs = session.Machine.Runs;
            // Do not share this with other builds, because the files may still have to come from this build's caller.
            var outcome = runs.Find(digest, session.Holds) ?? await runs.RunAsync(
                digest, session.Holds, isShared: false, null, reporter,
                async (_, c) => await work.RunAsync(session.Machine.Images, [(part, plan)], c), stop);
            return StageFiles.None.With(outcome).DirectoriesIn(session.Machine.Images);
        });
    }
}
