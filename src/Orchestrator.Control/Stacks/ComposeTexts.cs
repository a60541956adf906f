using System.Text;
using Grpc.Core;
using Orchestrator.Compose;
using Orchestrator.Compose.Exporting;
using Orchestrator.Compose.Loading;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;
using Orchestrator.Model.Validation;

namespace Orchestrator.Control.Stacks;

/// <summary>Checks, plans, applies and exports compose files as text. The loader gets only the files and variables of
/// the request.</summary>
internal sealed class ComposeTexts(ReplicatedStore store, StackCalls stacks, Watches watches)
{
    private const string Root = "/project", First = "compose.yaml";
    private const int FilesMost = 200, BytesMost = 4 << 20, ErrorsShown = 20, RemarksMost = 100;

    // Files are read one at a time, so that large ones cannot take all threads of the leader.
    private readonly TaskFactory _turns = new(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);

    public async Task<PlanStackResponse> PlanAsync(
        ComposeProject project, Caller caller, CancellationToken cancellation)
    {
        var loaded = await AcceptAsync(project, caller, cancellation);
        var request = new PlanStackRequest
        {
            Spec = loaded.Spec, FromRegistry = { loaded.FromRegistry }, KeepsStored = loaded.KeepsStored,
            Project = FactsOf(loaded),
        };
        var plan = await stacks.PlanAsync(request, caller, cancellation);
        return new PlanStackResponse
        {
            Preview = plan.Preview,
            Actions = { plan.Actions }, Warnings = { WarningsOf(loaded), plan.Warnings }, Revision = plan.Revision,
            Images = { plan.Images }, Risks = { plan.Risks },
        };
    }

    public async Task<ApplyStackResponse> ApplyAsync(
        ComposeProject project, Caller caller, CancellationToken cancellation)
    {
        Watches.LimitOf(project.TimeoutMs);
        var loaded = await AcceptAsync(project, caller, cancellation);
        var request = new ApplyStackRequest
        {
            Spec = loaded.Spec, FromRegistry = { loaded.FromRegistry }, RequestId = project.RequestId,
            KeepsStored = loaded.KeepsStored, ExpectedImages = { project.ExpectedImages }, Accept = { project.Accept },
            Project = FactsOf(loaded),
        };
        if (project.HasExpectedRevision)
            request.ExpectedRevision = project.ExpectedRevision;
        var done = await stacks.ApplyAsync(request, ApplyWay.Text, caller, cancellation);
        var wait =
            new AwaitStackRequest { Stack = project.Stack, Revision = done.Revision, TimeoutMs = project.TimeoutMs };
        // The spec is left out, because it has the values of variables, and answers often end up in logs.
        return new()
        {
            Revision = done.Revision, Actions = { done.Actions }, Warnings = { WarningsOf(loaded), done.Warnings },
            Preview = done.Preview,
            Verdict = project.Wait ? await watches.JudgeAsync(wait, cancellation).LastAsync(cancellation) : null,
        };
    }

    public async Task<CheckComposeResponse> CheckAsync(
        ComposeProject project, Caller caller, CancellationToken cancellation)
    {
        var loaded = await LoadAsync(project, caller, cancellation);
        var errors = ErrorsOf(loaded, project.Stack).Concat(
            loaded.Spec is null ? [] : CheckRules(loaded).Select(error => Locate(loaded, error)));
        return new CheckComposeResponse
        {
            Errors = { errors.Take(RemarksMost).Select(RemarkOf) },
            Warnings = { loaded.Warnings.Concat(BuildsOf(loaded)).Take(RemarksMost).Select(RemarkOf) },
        };
    }

    public async Task<ExportStackResponse> ExportAsync(
        ExportStackRequest request, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        var state = store.State;
        var stack = state.Stacks.GetValueOrDefault(request.Stack)
            ?? throw Refusals.NotFound($"stack {request.Stack}: there is no such stack");
        var export = await _turns.StartNew(() => Export(state, stack.Name, caller), cancellation);
        var edit = StackEdits.Of(state, stack);
        return new ExportStackResponse
        {
            Compose = export.Text, Warnings = { export.Warnings }, Revision = edit.Revision, LastEdit = edit,
            ValuesHidden = !caller.Rights.SeesValues(stack.Name), Origins = { ApplyOrigins.Of(state, stack) },
            Source = FollowedStacks.FindSource(state, stack.Name)?.Name ?? "",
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

    private static ComposeExport Export(ClusterState state, string stack, Caller caller) =>
        ComposeExport.Of(PresentStacks.Of(state, stack), hidesValues: !caller.Rights.SeesValues(stack));

    private async Task<ComposeResult> AcceptAsync(ComposeProject project, Caller caller, CancellationToken cancellation)
    {
        var loaded = await LoadAsync(project, caller, cancellation);
        return ErrorsOf(loaded, project.Stack).Take(ErrorsShown).ToList() is [_, ..] errors
            ? throw Refusals.Invalid(string.Join('\n', errors)) : loaded;
    }

    private async Task<ComposeResult> LoadAsync(ComposeProject project, Caller caller, CancellationToken cancellation)
    {
        await store.ReadBarrierAsync(cancellation);
        return await _turns.StartNew(() => Load(project, store.State, caller), cancellation);
    }

    private static ComposeResult Load(ComposeProject project, ClusterState state, Caller caller)
    {
        var files = FilesOf(project);
        Stream? Open(string path) => files.TryGetValue(PathOf(path), out var text)
            ? new MemoryStream(Encoding.UTF8.GetBytes(text)) : null;
        var loaded = ComposeLoader.Load(new ComposeRequest(Root, Open, project.Environment)
        {
            Files = [First, .. project.Overrides], Profiles = project.Profiles, StackName = project.Stack,
            TraefikLabels = () => state.Cluster?.TraefikLabels ?? "",
            Export = _ => state.Stacks.ContainsKey(project.Stack) ? Export(state, project.Stack, caller).Text : null,
        });
        return ProjectHome.Move(loaded, FollowedStacks.HomeOf(state, project.Stack), onlyKnown: true);
    }

    private static Dictionary<string, string> FilesOf(ComposeProject project)
    {
        if (!PreviewNames.IsPreview(project.Stack) && AccountRules.StackError(project.Stack) is { } error)
            throw Refusals.Invalid(error);
        if (project.Files.Count + project.Overrides.Count > FilesMost || project.CalculateSize() > BytesMost)
            throw Refusals.Invalid($"a project may have {FilesMost} files, with {Amount.Bytes(BytesMost)} together");
        return project.Files.Prepend(new(First, project.Compose)).DistinctBy(file => PathOf(file.Key))
            .ToDictionary(file => PathOf(file.Key), file => file.Value);
    }

    private static string PathOf(string path) => Path.GetFullPath(path.Replace('\0', ' '), Root);

    private IEnumerable<Diagnostic> ErrorsOf(ComposeResult loaded, string stack)
    {
        if (loaded.Spec is not { } spec)
            return loaded.Errors;
        if (spec.Name != stack)
            return [loaded.Document!.Locate("name", $"stack is '{stack}', but compose files need it as '{spec.Name}'")];
        // All projects have the same directory here, so relative paths of different stacks would be the same on the
        // nodes. But `orc apply` may have run in a directory of this name.
        var kept = SentMounts.Current(store.State, stack).Where(_ => loaded.KeepsStored).Select(SourceOf).ToHashSet();
        return from service in spec.Services
               from mount in service.Container.Mounts
               where DataPaths.IsWithin(SourceOf(mount), Root) && !kept.Contains(SourceOf(mount))
               select loaded.Document!.Locate($"services/{service.Name}/volumes", "only `orc apply` can mount the "
                   + $"project's files at {mount.Target}; use configs, a named volume or an absolute path");
    }

    // A text has no directory of its own, so it never changes the home of a stack.
    private static ProjectFacts FactsOf(ComposeResult loaded) => new ProjectFacts(loaded.Facts) { Home = "" };

    private static string SourceOf(MountSpec mount) => mount.DriverOptions.GetValueOrDefault("device", mount.Source);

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

    private static IEnumerable<string> WarningsOf(ComposeResult loaded) => loaded.Warnings.Select(w => $"{w}")
        .Concat(loaded.Builds.Select(build => $"service {build.Service}: {Unbuilt(build)}"));
}
