using Grpc.Core;
using Orchestrator.Compose;
using Orchestrator.Compose.Exporting;
using Orchestrator.Compose.Loading;
using Orchestrator.Compose.Texts;
using Orchestrator.Control.Calls;
using Orchestrator.Control.ProjectFiles;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Validation;

namespace Orchestrator.Control.Stacks;

/// <summary>Checks, plans, applies and exports compose files as text.</summary>
internal sealed class ComposeTexts(ReplicatedStore store, StackCalls stacks, Watches watches, KeptTexts kept)
{
    private const int FilesMost = 200, BytesMost = 4 << 20, ErrorsShown = 20, RemarksMost = 100;

    // Files are read one at a time, so that large ones cannot take all threads of the leader.
    private readonly TaskFactory _turns = new(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);

    public async Task<PlanStackResponse> PlanAsync(
        ComposeProject project, Caller caller, CancellationToken cancellation)
    {
        var (loaded, offer, _, warnings) = await AcceptAsync(project, caller, cancellation);
        var request = new PlanStackRequest
        {
            Spec = loaded.Spec, FromRegistry = { loaded.FromRegistry },
            KeepsStored = loaded.KeepsStored || project.IsEdit, Project = loaded.Facts, Files = offer,
        };
        var plan = await stacks.PlanAsync(request, ApplyWay.Text, caller, cancellation);
        return new PlanStackResponse
        {
            Preview = plan.Preview,
            Actions = { plan.Actions }, Warnings = { warnings, plan.Warnings }, Revision = plan.Revision,
            Images = { plan.Images }, Risks = { plan.Risks },
        };
    }

    public async Task<ApplyStackResponse> ApplyAsync(
        ComposeProject project, Caller caller, CancellationToken cancellation)
    {
        Watches.LimitOf(project.TimeoutMs);
        var (loaded, offer, text, warnings) = await AcceptAsync(project, caller, cancellation);
        var request = new ApplyStackRequest
        {
            Spec = loaded.Spec, FromRegistry = { loaded.FromRegistry }, RequestId = project.RequestId,
            ExpectedImages = { project.ExpectedImages }, Accept = { project.Accept }, Rehearses = project.Rehearses,
            KeepsStored = loaded.KeepsStored || project.IsEdit, Project = loaded.Facts, Files = offer,
        };
        if (project.HasExpectedRevision)
            request.ExpectedRevision = project.ExpectedRevision;
        var done = await stacks.ApplyAsync(request, ApplyWay.Text, text, caller, cancellation);
        var wait =
            new AwaitStackRequest { Stack = project.Stack, Revision = done.Revision, TimeoutMs = project.TimeoutMs };
        // The spec is left out, because it has the values of variables, and answers often end up in logs.
        return new()
        {
            Revision = done.Revision, Actions = { done.Actions }, Warnings = { warnings, done.Warnings },
            Preview = done.Preview, DataSteps = { done.DataSteps },
            Verdict = project.Wait
                ? await watches.JudgeAsync(wait, cancellation, done.Kept).LastAsync(cancellation) : null,
        };
    }

    public async Task<CheckComposeResponse> CheckAsync(
        ComposeProject project, Caller caller, CancellationToken cancellation)
    {
        var text = await LoadAsync(project, caller, cancellation);
        var (loaded, review) = (text.Loaded, new TextReview(text));
        var errors = review.Errors.Concat(
            loaded.Spec is null ? [] : CheckRules(loaded).Select(error => Locate(loaded, error)));
        return new CheckComposeResponse
        {
            Errors = { errors.Take(RemarksMost).Select(RemarkOf) },
            Warnings = { review.Warnings.Concat(BuildsOf(loaded)).Take(RemarksMost).Select(RemarkOf) },
            MissingVariables = { review.MissingVariables.Take(RemarksMost) },
            MissingFiles = { review.MissingFiles.Take(RemarksMost) },
        };
    }

    public async Task<ExportStackResponse> ExportAsync(
        ExportStackRequest request, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var state = store.State;
        var stack = state.Stacks.GetValueOrDefault(request.Stack)
            ?? throw Refusals.NotFound($"stack {request.Stack}: there is no such stack");
        var hidesValues = request.HidesValues || !caller.Rights.SeesValues(stack.Name);
        var export = await _turns.StartNew(() => Export(state, stack.Name, hidesValues), cancellation);
        var showsText = request.WithText && !hidesValues && caller.Rights.Has(Right.Deploy, stack.Name);
        var edit = StackEdits.Of(state, stack);
        return new ExportStackResponse
        {
            Compose = export.Text, Warnings = { export.Warnings }, Revision = edit.Revision, LastEdit = edit,
            ValuesHidden = hidesValues, Origins = { ApplyOrigins.Of(state, stack) },
            Source = FollowedStacks.FindSource(state, stack.Name)?.Name ?? "",
            Text = showsText ? kept.Find(state, stack.Name, request.TextVersion) : null,
            TextRevision = state.Histories.GetValueOrDefault(stack.Name)?.Text?.Revision ?? 0,
        };
    }

    private IEnumerable<string> CheckRules(ComposeResult loaded)
    {
        var spec = loaded.Spec!.Clone();
        var errors = new StoredParts(store.State, spec.Name, loaded.KeepsStored).Prepare(spec, null);
        try
        {
            TimeZones.Resolve(spec);
        }
        catch (RpcException refusal)
        {
            return errors.Append(refusal.Status.Detail);
        }
        return errors.Concat(SpecRules.Check(spec));
    }

    private static ComposeExport Export(ClusterState state, string stack, bool hidesValues) =>
        ComposeExport.Of(PresentStacks.Of(state, stack), hidesValues);

    private async Task<Accepted> AcceptAsync(ComposeProject project, Caller caller, CancellationToken cancellation)
    {
        var text = await LoadAsync(project, caller, cancellation);
        return await _turns.StartNew(() => Accept(text), cancellation);
    }

    private Accepted Accept(TextProject text)
    {
        var review = new TextReview(text);
        if (review.Errors.Take(ErrorsShown).ToList() is [_, ..] errors)
            throw Refusals.Invalid(string.Join('\n', errors));
        var (sealedText, obstacle) = kept.Seal(text, store.State);
        List<string> warnings =
        [
            .. review.Warnings.Select(warning => $"{warning}"),
            .. text.Loaded.Builds.Select(build => $"service {build.Service}: {Unbuilt(build)}"),
        ];
        if (obstacle is not null)
            warnings.Add($"the files are not kept for later edits: {obstacle}");
        return new Accepted(text.Loaded, TextOffer.Of(text), sealedText, warnings);
    }

    private async Task<TextProject> LoadAsync(ComposeProject project, Caller caller, CancellationToken cancellation)
    {
        CheckLimits(project);
        await store.ReadBarrierAsync(cancellation);
        var (state, stack) = (store.State, project.Stack);
        var export = new Lazy<string?>(
            () => state.Stacks.ContainsKey(stack) ? Export(state, stack, !caller.Rights.SeesValues(stack)).Text : null);
        var home = FollowedStacks.HomeOf(state, stack);
        var cluster = new TextSurroundings(home, state.Cluster?.TraefikLabels ?? "", export);
        return await _turns.StartNew(() => new TextProject(project, cluster), cancellation);
    }

    private static void CheckLimits(ComposeProject project)
    {
        if (!PreviewNames.IsPreview(project.Stack) && AccountRules.StackError(project.Stack) is { } error)
            throw Refusals.Invalid(error);
        if (project.MustBeKept && TextLimits.FindError(project) is { } obstacle)
            throw Refusals.Invalid(obstacle);
        if (project.Files.Count + project.Overrides.Count > FilesMost || project.CalculateSize() > BytesMost)
            throw Refusals.Invalid($"a project may have {FilesMost} files, with {Amount.Bytes(BytesMost)} together");
    }

    // The rules of specs know no lines, but each error begins with its object, such as "service web:".
    private static Diagnostic Locate(ComposeResult loaded, string error) => loaded.Document!.Locate(
        error.Split(' ', 3) is [var kind, var name, _] ? $"{kind}s/{name.Trim(':', '\'')}" : "", error);

    private static ComposeRemark RemarkOf(Diagnostic found) => new ComposeRemark
    {
        File = found.File, Line = found.Line, Column = found.Column, Field = found.Field, Message = found.Message,
    };

    private static IEnumerable<Diagnostic> BuildsOf(ComposeResult loaded) =>
        loaded.Builds.Select(build => loaded.Document!.Locate($"services/{build.Service}/build", Unbuilt(build)));

    private static string Unbuilt(ServiceBuild build) =>
        $"only `orc apply` builds, so the present {build.Image} is used";

    private sealed record Accepted(ComposeResult Loaded, ProjectOffer? Offer, Secret? Text, List<string> Warnings);
}
