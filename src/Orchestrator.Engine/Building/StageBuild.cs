using Orchestrator.Dockerfiles.Evaluation;
using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Building.Caching;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building;

/// <summary>Runs the steps of one stage in order.</summary>
internal sealed class StageBuild(BuildSession session, PlannedStage stage)
{
    // Use BuildKit's comment. Programs that read an image's history recognize by it how the entries are written.
    private const string Comment = "buildkit.dockerfile.v0";

    private readonly List<HistoryEntry> _history = [];
    private readonly List<string> _keys = [];
    private StageFiles _files = StageFiles.None;
    private CacheFillers _fillers = CacheFillers.None;
    private Platform _platform = Platform.Current;
    private DateTimeOffset? _created;
    private int _number = 1;
    private int _count = session.Plan.Dockerfile.Stages[stage.Index].Instructions.Count + 1;

    private bool IgnoresCache => session.Request.IgnoresCache
        || session.Request.RenewedStages.Contains(stage.Name, StringComparer.OrdinalIgnoreCase);

    public async Task<StageResult> RunAsync()
    {
        var origin = await GetBaseAsync();
        (_files, _fillers, _created, _platform) = (origin.Files, origin.Fillers, origin.Created, origin.Platform);
        _history.AddRange(origin.History);
        _keys.AddRange(origin.StepKeys);
        if (session.IsContext(stage.Base))
            await RunAsync(CopyBase(), new ExecutionParameters());
        var evaluation = session.Plan.Begin(stage, origin.Config, origin.Evaluation);
        // The base image may have triggers. A stage without a base image has no step for FROM.
        _count = evaluation.Count + _number - 1;
        while (evaluation.Next() is { } step)
            await RunAsync(step, evaluation.Config);
        return new StageResult
        {
            Files = _files,
            Fillers = _fillers,
            Config = evaluation.Config,
            History = _history,
            StepKeys = _keys,
            Platform = origin.Platform,
            Created = _created,
            Author = evaluation.Author ?? origin.Author,
            Evaluation = evaluation,
        };
    }

    private async Task<StageResult> GetBaseAsync()
    {
        var platform = stage.Platform ?? session.Plan.Settings.TargetPlatform;
        if (stage.Base.Stage is { } other)
            return await session.GetStageAsync(other);
        if (stage.IsScratch || session.IsContext(stage.Base))
            return new StageResult { Files = StageFiles.None, Platform = platform };
        var reporter = Reporter($"FROM {stage.Base.Name}", stage.Line);
        StageResult? found = null;
        await reporter.RunAsync(async () =>
        {
            found = await session.GetImageAsync(stage.Base.Name, platform, reporter);
            return false;
        });
        return found!;
    }

    private CopyStep CopyBase() => new(stage.Line, $"FROM {stage.Base.Name}", "COPY / / # buildkit")
    {
        Sources = ["/"], Destination = "/", From = stage.Base,
    };

    private async Task RunAsync(BuildStep step, ExecutionParameters config)
    {
        var reporter = Reporter(step.Text, step.Line);
        await reporter.RunAsync(async () =>
        {
            session.Stop.ThrowIfCancellationRequested();
            step = session.Request.Scope?.Confine(step) ?? step;
            var runs = session.Machine.Runs;
            var work = new StepWork(session, _files, !IgnoresCache, reporter) { Platform = _platform };
            var prepared = await work.PrepareAsync(step, config);
            var branch = session.Request.Branch;
            var ownKey = branch?.KeyFor(prepared.Key) ?? prepared.Key;
            if (branch is not null && step is RunStep shared)
                step = branch.Separate(shared);
            var found = IgnoresCache ? null : runs.Find(ownKey, session.Holds)
                ?? (branch is null ? null : runs.Find(prepared.Key, session.Holds))
                ?? await session.CacheImages.FindAsync(step, prepared, _files, _history);
            var outcome = found ?? await ExecuteAsync(step, prepared, ownKey, reporter);
            if (branch is null && prepared.QuickKey is { } quick)
                runs.Record(quick, outcome);
            Note(step, outcome);
            _keys.Add(prepared.Key.Hex);
            if (step is RunStep run)
                (_files, _fillers) =
                    (_files.AfterRun(prepared.Key, outcome.Created), _fillers.After(run, prepared, outcome));
            return found is not null;
        });
    }

    private async Task<StepOutcome> ExecuteAsync(
        BuildStep step, PreparedStep prepared, Digest ownKey, StepReporter reporter)
    {
        var run = step as RunStep;
        if (run is not null && IgnoresCache)
            CacheFillers.MountsOf(run).ToList().ForEach(session.RenewCache);
        if (run is not null)
            await _fillers.PrepareAsync(run, session, reporter);
        var outcome = await session.Machine.Runs.RunAsync(
            ownKey, session.Holds, !IgnoresCache && StepWork.CanBeShared(step), session.Epoch, reporter,
            prepared.Work, session.Stop);
        if (run is not null && outcome.DiffId is null)
            CacheFillers.NoteRun(run, prepared, session.Machine.Commands.Caches);
        return outcome;
    }

    private void Note(BuildStep step, StepOutcome outcome)
    {
        _files = _files.With(outcome);
        _created = outcome.Created;
        _history.Add(new HistoryEntry
        {
            Created = outcome.Created,
            CreatedBy = step.History,
            Comment = Comment,
            EmptyLayer = outcome.DiffId is null,
        });
    }

    private StepReporter Reporter(string text, int line) => new(
        session.Caller, new StepReport(session.NextStepId(), stage.Name, _number++, _count, text, line),
        session.Plan.Dockerfile.Name, session.Machine.Options.Clock);
}
