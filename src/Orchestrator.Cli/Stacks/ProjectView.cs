using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Model;

namespace Orchestrator.Cli.Stacks;

internal sealed class ProjectView : IProjectView
{
    public Task<string> CompleteAsync(Session session, string name, CancellationToken stop) =>
        ServiceNames.CompleteAsync(session, name, stop);

    public Task<List<string>> FindSubjectsAsync(Session session, string[] names, CancellationToken stop) =>
        LoadSubjects.FindAsync(session, names, stop);

    public bool HasService(Session session, string name) =>
        new ComposeOptions().FindServices(session, null)?.Contains(name) == true;

    public async Task<StartRunResponse> StartRunAsync(
        Session session, ParseResult parse, Option<string[]> accept, StartRunRequest request, CancellationToken stop)
    {
        var service = request.Service.Length > 0 && ComposeOptions.FindStack(session) is not null
            && (await ServiceNames.ReadAsync(session, stop)).TryFind(request.Service) is { IsStack: false } found
            ? found.Services[0].Service : null;
        var edits = service is null ? null
            : await UnappliedEdits.FindAsync(session, new ComposeOptions { AsksCluster = true }, null, [service], stop);
        if (edits is not null && TakesProject(session, service!, edits))
        {
            var apply = new ProjectApply(session, parse, new ConsentOptions { Accept = accept }, edits.Files);
            var project = apply.RequestFor(new ApplyScope { Services = { service!.Name }, KeepsDigests = true }, []);
            return await apply.StartRunAsync(new StartRunRequest(request) { Service = "", Project = project }, stop);
        }
        // A leader of 0.7.0 attaches only to the run of a project, so the output comes through the log there.
        var info = await session.Api.GetClusterInfoAsync(new GetClusterInfoRequest(), cancellationToken: stop);
        if (info.FormatLevel < FormatLevel.Eighth && request.Spec.Container.StdinOpen)
            throw new RefusedException(LevelErrors.TooEarly("-i"), ExitCode.NotMade);
        request.Attached &= info.FormatLevel >= FormatLevel.Eighth;
        return await session.Api.StartRunAsync(request, cancellationToken: stop);
    }

    // The usual file of a directory may lead to another database than the files from which the stack was applied.
    private static bool TakesProject(Session session, Service service, UnappliedEdits edits)
    {
        var differs = edits.HasOtherSettings(service) || edits.HasEditedFiles(service);
        if (!differs || edits.Plan.ProjectMatch is ProjectMatch.Directory or ProjectMatch.Repository)
            return differs;
        var remedy = $"`orc compose run {service.Name}` takes the project, with the -f and --env-file of its apply";
        if (edits.HasNewerImage(service))
            throw new RefusedException(
                $"service {service.Name} has a newer image, but its stack was not applied from these files; {remedy}",
                ExitCode.NotMade);
        session.Note($"service {service.Name} runs as it was deployed; {remedy}");
        return false;
    }
}
