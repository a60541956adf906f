using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.ProjectFiles;
using Orchestrator.Execution;
using Orchestrator.Model;

namespace Orchestrator.Cli.Stacks;

/// <summary>Tells a user that a command takes a service as it was deployed, although the project has changed. It only
/// advises, so each failure ends it without a word.</summary>
/// <param name="parse">Null if the command has no options for compose files.</param>
internal sealed class UnappliedEdits(Session session, ComposeOptions compose, ParseResult? parse)
{
    private static readonly TimeSpan PlanTimeout = TimeSpan.FromSeconds(10);

    /// <param name="advise">Returns the way out for the name of a service.</param>
    public async Task NoteAsync(IReadOnlyList<Service> services, Func<string, string> advise, CancellationToken stop)
    {
        using var limit = new TimeLimit(PlanTimeout, stop);
        try
        {
            var stack = compose.FindProject(session, parse)?.Stack;
            var own = services.Where(service => service.Stack == stack).ToList();
            if (own.Count == 0 || await PlanAsync(own, limit.Token) is not { } plan)
                return;
            foreach (var service in own)
                if (Describe(plan, service) is { } difference)
                    session.Note($"service {service.Name} keeps its deployed {difference}; {advise(service.Name)}");
        }
        catch (Exception e) when (!stop.IsCancellationRequested
            && e is RpcException or RefusedException or IOException or OperationCanceledException)
        {
            // The user may lack the right to deploy, or the file may be broken.
        }
    }

    private static string? Describe(PlanStackResponse plan, Service service)
    {
        if (plan.Resolved?.Services.FirstOrDefault(each => each.Name == service.Name)?.Container is not { } next)
            return null;
        var paths = next.Mounts.Select(mount => mount.Files?.Path).ToList();
        var isEdited = plan.Actions.Any(action => action.Kind == "directory" ? paths.Contains(action.Name)
            : action is { Kind: "service", Verb: PlannedVerb.Replace } && action.Name == service.Name);
        if (next.ImageDigest.Length > 0 && next.ImageDigest != service.Spec.Container.ImageDigest)
            return "image, although the project has another one, or has built or pulled a newer one";
        return isEdited ? "files and settings, although the project has other ones" : null;
    }

    private async Task<PlanStackResponse?> PlanAsync(List<Service> services, CancellationToken stop)
    {
        var files = compose.ReadQuietly(session, parse, services.ConvertAll(service => service.Name));
        var names = services.Select(each => each.Name).Intersect(files.Spec?.Services.Select(each => each.Name) ?? []);
        var request = new PlanStackRequest { Scope = new ApplyScope { Services = { names }, KeepsDigests = true } };
        if (request.Scope.Services.Count == 0)
            return null;
        (request.Spec, request.Files, request.Project) = (files.Spec, new OfferedProject(files).Offer, files.Facts);
        request.Unbuilt.Add(files.Builds.Select(build => build.Service));
        request.KeepsStored = files.KeepsStored;
        return await session.Api.PlanStackAsync(request, cancellationToken: stop);
    }
}
