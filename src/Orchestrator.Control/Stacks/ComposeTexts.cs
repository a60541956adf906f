using System.Text;
using Orchestrator.Compose;
using Orchestrator.Compose.Loading;
using Orchestrator.Control.Calls;
using Orchestrator.Control.Store;
using Orchestrator.Model;
using Orchestrator.Model.Policies;
using Orchestrator.Model.Specs;

namespace Orchestrator.Control.Stacks;

/// <summary>Plans and applies compose files that come as text. The loader gets only the files and variables of the
/// request.</summary>
internal sealed class ComposeTexts(ReplicatedStore store, StackCalls stacks, Watches watches)
{
    private const string Root = "/project", First = "compose.yaml";
    private const int FilesMost = 200, BytesMost = 4 << 20, ErrorsShown = 20;

    // Files are read one at a time, so that large ones cannot take all threads of the leader.
    private readonly TaskFactory _turns = new(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);

    public async Task<PlanStackResponse> PlanAsync(
        ComposeProject project, Caller caller, CancellationToken cancellation)
    {
        var loaded = await _turns.StartNew(() => Load(project), cancellation);
        var request = new PlanStackRequest { Spec = loaded.Spec, FromRegistry = { loaded.FromRegistry } };
        var plan = await stacks.PlanAsync(request, caller, cancellation);
        return new() { Actions = { plan.Actions }, Warnings = { WarningsOf(loaded), plan.Warnings } };
    }

    public async Task<ApplyStackResponse> ApplyAsync(
        ComposeProject project, Caller caller, CancellationToken cancellation)
    {
        Watches.LimitOf(project.TimeoutMs);
        var loaded = await _turns.StartNew(() => Load(project), cancellation);
        var done = await stacks.ApplyAsync(
            new() { Spec = loaded.Spec, FromRegistry = { loaded.FromRegistry }, RequestId = project.RequestId },
            caller, cancellation);
        var wait =
            new AwaitStackRequest { Stack = project.Stack, Revision = done.Revision, TimeoutMs = project.TimeoutMs };
        // The spec is left out, because it has the values of variables, and answers often end up in logs.
        return new()
        {
            Revision = done.Revision, Actions = { done.Actions }, Warnings = { WarningsOf(loaded), done.Warnings },
            Verdict = project.Wait ? await watches.JudgeAsync(wait, cancellation).LastAsync(cancellation) : null,
        };
    }

    private ComposeResult Load(ComposeProject project)
    {
        var files = FilesOf(project);
        Stream? Open(string path) => files.TryGetValue(PathOf(path), out var text)
            ? new MemoryStream(Encoding.UTF8.GetBytes(text)) : null;
        var loaded = ComposeLoader.Load(new ComposeRequest(Root, Open, project.Environment)
        {
            Files = [First, .. project.Overrides], Profiles = project.Profiles, StackName = project.Stack,
            TraefikLabels = () => store.State.Cluster?.TraefikLabels ?? "",
        });
        return ErrorsOf(loaded, project.Stack).Take(ErrorsShown).ToList() is [_, ..] errors
            ? throw Refusals.Invalid(string.Join('\n', errors)) : loaded;
    }

    private static Dictionary<string, string> FilesOf(ComposeProject project)
    {
        if (AccountRules.StackError(project.Stack) is { } error)
            throw Refusals.Invalid(error);
        if (project.Files.Count + project.Overrides.Count > FilesMost || project.CalculateSize() > BytesMost)
            throw Refusals.Invalid($"a project may have {FilesMost} files, with {Amount.Bytes(BytesMost)} together");
        return project.Files.Prepend(new(First, project.Compose)).DistinctBy(file => PathOf(file.Key))
            .ToDictionary(file => PathOf(file.Key), file => file.Value);
    }

    private static string PathOf(string path) => Path.GetFullPath(path.Replace('\0', ' '), Root);

    // All projects have the same directory here, so relative paths of different stacks would be the same on the nodes.
    private static IEnumerable<string> ErrorsOf(ComposeResult loaded, string stack) => loaded.Spec is not { } spec
        ? loaded.Errors.Select(error => $"{error}")
        : spec.Name != stack ? [$"stack is '{stack}', but compose files need it as '{spec.Name}'"]
        : from service in spec.Services
          from mount in service.Container.Mounts
          where DataPaths.IsWithin(mount.DriverOptions.GetValueOrDefault("device", mount.Source), Root)
          select $"{First}: services.{service.Name}.volumes: only `orc apply` can mount the project's files at "
              + $"{mount.Target}; use configs, a named volume or an absolute path";

    private static IEnumerable<string> WarningsOf(ComposeResult loaded) => loaded.Warnings.Select(w => $"{w}").Concat(
        loaded.Builds.Select(b => $"service {b.Service}: only `orc apply` builds, so the present {b.Image} is used"));
}
