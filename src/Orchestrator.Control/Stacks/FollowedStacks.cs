using Orchestrator.Control.Calls;
using Orchestrator.Control.Images;
using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Orchestrator.Model.Sources;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Stacks;

/// <summary>Adjusts and checks the plans and applies of stacks that follow a Git source.</summary>
internal sealed class FollowedStacks(Proposals proposals)
{
    private const string ImageField = "image: ";

    /// <summary>Resolves a stack. A commit looks up only the tags of the services that it changes, and only the
    /// resolved spec shows which these are.</summary>
    public static async Task<ResolvedStack> ResolveAsync(
        ImageHints hints, StackSpec? spec, ClusterState state, Caller caller,
        Func<ImageHints, Task<ResolvedStack>> resolve)
    {
        var held = Hold(hints, spec?.Services ?? [], state, caller);
        var stack = await resolve(held);
        if (held.Held.Count == 0)
            return stack;
        var edited = spec!.Services.IntersectBy(GitRuns.FindEdited(stack.State, stack.Spec), service => service.Name);
        // A web server and its worker share an image, and must stay on one release.
        var images = edited.Select(service => service.Container?.Image).ToHashSet();
        var unchanged = spec.Services.Where(service => !images.Contains(service.Container?.Image));
        var fewer = Hold(hints, unchanged, state, caller);
        return fewer.Held.Count == held.Held.Count ? stack : await resolve(fewer);
    }

    /// <summary>Keeps a run at the images of its plan, of its repair or of the running services, although their tags
    /// may have moved. Only a preview, or a run that a user has asked for, looks all tags up.</summary>
    private static ImageHints Hold(
        ImageHints hints, IEnumerable<ServiceSpec> services, ClusterState state, Caller caller)
    {
        if (FindRun(state, caller) is not { } run)
            return hints;
        var kept = run is not { Pull: null, AskedBy: "" } ? []
            : services.Where(s => !hints.FromRegistry.Contains(s.Name) && !hints.Unbuilt.Contains(s.Name));
        var running = GitRuns.RunningDigests(state, run.Stack, kept);
        var held = run.Images.UnionBy(running, digest => digest.Key).ToDictionary();
        return hints with { Held = held, IsRepair = run.IsRepair };
    }

    /// <summary>Returns the changes of a stack. A plan that awaits approval also records its images, and the
    /// risks that the approval accepts.</summary>
    /// <param name="unbuilt">The services whose images the apply will build.</param>
    public async Task<IReadOnlyList<PlannedAction>> PlanAsync(
        ResolvedStack stack, IReadOnlyList<string> unbuilt, IReadOnlyList<ChangeFinding> findings, Caller caller,
        CancellationToken cancellation)
    {
        var actions = stack.Plan();
        if (FindRun(stack.State, caller) is not { State: GitRunState.Planning } run)
            return actions;
        var digests = GitRuns.DigestsIn(stack.Spec.Services.Where(service => !unbuilt.Contains(service.Name)));
        var ids = findings.Select(finding => finding.Id).Where(id => id.Length > 0);
        var plan = new GitRun { Number = run.Number, Images = { digests }, Accepted = { ids } };
        var change = new ChangeSource { Source = caller.Login!.Run.Source, Plan = plan };
        await proposals.CommitAsync(caller.Actor, cancellation, new Operation { ChangeSource = change });
        return [.. actions.Select(each => each.Kind == "service" && unbuilt.Contains(each.Name) ? Built(each) : each)];
    }

    public static string DescribeInPlan(ChangeFinding finding, Caller caller)
    {
        if (finding.Weight != FindingWeight.Risk)
            return finding.Describe();
        return caller.Login?.Run is null ? Consent.None.Describe(finding) : finding.Describe("approve this plan");
    }

    /// <summary>Returns the stack, with a warning for a person whose apply will not last.</summary>
    /// <exception cref="Grpc.Core.RpcException">A run would do harm that needs the word of a person.</exception>
    public static ResolvedStack Check(ResolvedStack stack, Caller caller)
    {
        var name = stack.Spec.Name;
        if (FindSource(stack.State, name) is not { } source)
            return stack;
        if (FindRun(stack.State, caller) is { } run)
            return CheckHarm(stack, run);
        var warning = $"stack {name} follows the source {source.Name}, so its next commit "
            + $"{(source.Settings.RepairsDrift ? "or repair " : "")}replaces this apply";
        return stack.Remark(FindingKind.GitSource, [warning, .. GitRuns.FindComing(stack.State, name)]);
    }

    public static StackHome HomeOf(ClusterState state, string stack) =>
        new StackHome(StackHomes.Of(state, stack)) { Repository = SharedPaths.Find(state, stack) };

    public static GitSource? FindSource(ClusterState state, string stack) =>
        state.Sources.Values.FirstOrDefault(source => source.FindStack(stack)?.IsDeployable() == true);

    private static GitRun? FindRun(ClusterState state, Caller caller) => GitRuns.FindRun(state, caller.Login);

    // The plan knows only the image of the last build, which may be that of any earlier commit.
    private static PlannedAction Built(PlannedAction action) => new PlannedAction
    {
        Verb = action.Verb == PlannedVerb.Create ? action.Verb : PlannedVerb.Replace, Kind = action.Kind,
        Name = action.Name,
        Fields =
        {
            action.Fields.Where(field => !field.StartsWith(ImageField, StringComparison.Ordinal)),
            ImageField + "built after the approval; an equal image replaces no replica",
        },
    };

    private static ResolvedStack CheckHarm(ResolvedStack stack, GitRun run)
    {
        var command = $"orc git {(run.IsRepair ? "repair" : "deploy")} {run.Stack}";
        var isEmptied = stack.Spec.Services.Count == 0
            && stack.State.Stacks.GetValueOrDefault(run.Stack)?.Spec.Services.Count > 0;
        if (isEmptied && !run.IsForced && run.ApprovedBy.Length == 0)
            throw Refusals.Precondition(
                $"the commit would remove all services; if that is intended, run {command} --force");
        var kinds = run.IsForced ? FindingKind.All.Select(kind => kind.Name) : [];
        return stack with { Consent = new Consent([.. run.Accepted, .. kinds]) { Command = command } };
    }
}
