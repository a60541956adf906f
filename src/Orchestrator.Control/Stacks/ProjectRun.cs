using Orchestrator.Control.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Findings;
using Orchestrator.Model.State;

namespace Orchestrator.Control.Stacks;

/// <summary>Prepares a run of a service as the user's file has it. The service passes the checks of an apply, but
/// nothing is applied.</summary>
internal sealed class ProjectRun(StartRunRequest request, StackCalls stacks, Proposals proposals, Caller caller)
{
    private string Name => request.Project.Scope.Services[0];

    /// <summary>Returns the contents and declarations that the state needs for the run.</summary>
    public static PutStack NeedsOf(ResolvedStack stack) =>
        new PutStack { Spec = stack.Spec, Secrets = { stack.Contents }, FoundPaths = { stack.Files.Found } };

    public async Task<ResolvedStack> ResolveAsync(CancellationToken stop)
    {
        if (request is not
            { Project: { Spec: not null, Scope.Services.Count: 1 } project, Spec.Container.Image: "", Service: "" })
            throw Refusals.Invalid(
                "run: expected a project with one service in its scope, and a spec without an image");
        if (request.Attached)
            caller.Need(Right.Logs, project.Spec.Name);
        project.Scope = new ApplyScope { Services = { Name }, KeepsDigests = project.Scope.KeepsDigests };
        // A run gets no traffic, so another stack may hold the ports of its service.
        foreach (var service in project.Spec.Services.Where(service => service.Name == Name))
        {
            service.Ports.Clear();
            service.Http.Clear();
        }
        return await stacks.ResolveAsync(project, ApplyWay.Cli, null, caller, stop);
    }

    /// <summary>Returns the service without the mounts whose places those of the run take.</summary>
    public ServiceSpec ServiceIn(ResolvedStack stack)
    {
        var service = stack.Spec.Services.First(each => each.Name == Name).Clone();
        var targets = request.Spec.Container.Mounts.Select(mount => mount.Target).ToList();
        foreach (var hidden in service.Container.Mounts.Where(mount => targets.Contains(mount.Target)).ToList())
            service.Container.Mounts.Remove(hidden);
        return service;
    }

    /// <summary>Weighs the findings that an apply of the service would have. Its notes concern no run.</summary>
    /// <returns>The warnings.</returns>
    public async Task<IReadOnlyList<string>> WeighAsync(ResolvedStack stack, CancellationToken stop)
    {
        var consent = stack.Consent with { Facts = stack.Facts };
        var findings = await proposals.Gate.CheckAsync(stacks.TrialOf(stack, caller), consent, stop);
        var accepted = findings.Where(each => each.Id.Length > 0 && consent.Accepts(each)).Select(each => each.Id);
        if (string.Join(", ", accepted) is [_, ..] ids && caller.Actor.Call is { } call)
            call.Action = $"accept {ids} and {call.Action}";
        return ChangeGate.WarningsOf(findings.Where(each => each.Weight == FindingWeight.Risk), consent);
    }
}
