using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Model;

namespace Orchestrator.Cli.Stacks;

/// <summary>Restarts services. On one machine a restart reads edited files anew, so these are sent. As there, edits of
/// the compose file do not count.</summary>
/// <param name="composeParse">Null if the command has no options for compose files.</param>
internal sealed class ServiceRestarts(Session session, ParseResult parse, ParseResult? composeParse)
{
    private readonly ConsentOptions _consent = new ConsentOptions();

    /// <summary>Null means that the replicas end in the usual way.</summary>
    public Ending? Ending { get; init; }

    /// <returns>The revision of the last change, or 0 if there was none.</returns>
    /// <exception cref="RefusedException">Edited files cannot be sent by themselves.</exception>
    public async Task<ulong> RunAsync(List<Service> services, CancellationToken stop)
    {
        var compose = new ComposeOptions { AsksCluster = true };
        var edits = await UnappliedEdits.FindAsync(session, compose, composeParse, services, stop);
        var sent = edits is null ? [] : services.FindAll(service => GetsFiles(service, edits));
        var revision = sent.Count == 0 ? 0 : await SendAsync(sent, edits!, stop);
        foreach (var service in services.Except(sent))
        {
            var request = new SteerRolloutRequest
            {
                Service = service.Id, Verb = RolloutVerb.RolloutRestart, Ending = Ending,
            };
            revision = await RolloutCommands.SteerAsync(session, parse, _consent, request, stop);
        }
        return revision;
    }

    // Another clone may be outdated, or have the secrets of a developer.
    private bool GetsFiles(Service service, UnappliedEdits edits)
    {
        var (hasFiles, hasSettings) = (edits.HasEditedFiles(service), edits.HasOtherSettings(service));
        var (isOwn, deploy) = (edits.Plan.ProjectMatch == ProjectMatch.Directory, $"`orc up -d {service.Name}`");
        if (hasFiles && (isOwn ? hasSettings : !hasSettings && edits.Plan.ProjectMatch == ProjectMatch.OtherFiles))
            throw new RefusedException(
                $"service {service.Name} has edited files, which a restart cannot send, because "
                + (isOwn ? "its settings have changed, too" : "the stack may come from other compose files")
                + $"; {deploy} deploys all edits, and `orc rollout restart {service.Id}` none");
        if (hasSettings || (hasFiles && !isOwn))
            session.Note($"service {service.Name} restarts as it was deployed; {deploy} deploys this project");
        return hasFiles && isOwn;
    }

    private async Task<ulong> SendAsync(List<Service> services, UnappliedEdits edits, CancellationToken stop)
    {
        var names = services.ConvertAll(service => service.Name);
        var apply = new ProjectApply(session, parse, _consent, edits.Files);
        var scope = new ApplyScope
        {
            Services = { names }, Recreated = { names }, KeepsDigests = true, Ending = Ending,
        };
        var answer = await apply.SendAsync(apply.RequestFor(scope, []), stop);
        session.Warn(answer.Warnings);
        foreach (var service in services)
            session.Error.WriteLine($"{service.Id}: restarts with its edited files");
        return answer.Revision;
    }
}
