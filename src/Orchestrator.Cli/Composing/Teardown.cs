using System.CommandLine;
using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Options;
using Orchestrator.Cli.Volumes;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Findings;

namespace Orchestrator.Cli.Composing;

/// <summary>Lists the objects that <c>down</c> or <c>rm</c> stops and removes. All rights and consents are checked
/// before anything stops.</summary>
/// <param name="Project">Its chosen services stop.</param>
internal sealed record Teardown(DeployedProject Project)
{
    public Ending? Ending { get; init; }

    /// <summary>True if the stopped services also free their ports.</summary>
    public bool IsDown { get; init; }

    public IReadOnlyList<Service> Removed { get; init; } = [];

    public IReadOnlyList<ClusterVolume> Volumes { get; init; } = [];

    /// <summary>Returns the plan that removes these services, and stops nothing else.</summary>
    public static Teardown Of(DeployedProject project, List<Service> removed) =>
        new Teardown(project.Only(removed)) { Removed = removed };

    public async Task ListAsync(DryRun dryRun)
    {
        dryRun.Add("stop", Project.Chosen.Where(each => IsDown ? !each.Down : !each.Stopped).Select(each => each.Id));
        await CheckRightsAsync(dryRun.Session, dryRun.Stop);
        foreach (var service in Removed)
            dryRun.Result.AddRemoval("service", service.Id);
        foreach (var volume in Volumes)
            dryRun.Result.AddRemoval("volume", volume.Name, $"on {volume.Hostname}, and put its files into the trash");
    }

    public async Task<int> RunAsync(Session session, ParseResult parse, ConsentOptions consent, CancellationToken stop)
    {
        await CheckRightsAsync(session, stop);
        if (Volumes.Count > 0)
            await consent.PassAsync(session, parse, await WeighAsync(session, stop), stop);
        await Project.StopAsync(session, IsDown, Ending, stop);
        foreach (var service in Removed)
        {
            await session.Api.RemoveServiceAsync(RequestFor(service), cancellationToken: stop);
            await RemovalWait.AwaitEndAsync(session, Project.Stack, stop, [service.Name]);
            session.Error.WriteLine($"{service.Name}: removed");
        }
        foreach (var volume in Volumes)
        {
            var request = new RemoveClusterVolumeRequest(ClusterVolumes.RemovalOf(volume)) { Force = true };
            await ClusterVolumes.RemoveAsync(session, request, stop);
            session.Error.WriteLine($"volume {volume.Name}: removed from {volume.Hostname}");
        }
        if (Volumes.Count > 0)
            session.Note("`orc volume replaced` has the files of these volumes for a day");
        if (Volumes.Count > 0 && IsDown && Project.IsWhole)
            session.Note($"the stack stays listed with its history; `orc stack rm {Project.Stack}` removes it");
        return ExitCode.Done;
    }

    private static RemoveServiceRequest RequestFor(Service service) =>
        new RemoveServiceRequest { Service = service.Id, RequestId = Session.NewRequestId() };

    private async Task CheckRightsAsync(Session session, CancellationToken stop)
    {
        var trial = new DryRun(session, stop);
        foreach (var service in Removed)
            await trial.AskAsync(api => api.RemoveServiceAsync, RequestFor(service));
        foreach (var volume in Volumes)
        {
            // The removal needs --force because of the stopped services, and that would also skip these two checks.
            if ((volume.Doubt.Length > 0 ? volume.Doubt : volume.Copy.Held) is [_, ..] obstacle)
                throw new RefusedException($"volume {volume.Name}: {obstacle}; nothing was changed");
            try
            {
                await trial.AskAsync(api => api.RemoveVolumeAsync, ClusterVolumes.RemovalOf(volume));
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.FailedPrecondition)
            {
                // The right is checked first, and the services that still use the volume are about to stop.
            }
        }
    }

    private async Task<List<ChangeFinding>> WeighAsync(Session session, CancellationToken stop)
    {
        var info = await session.Api.GetClusterInfoAsync(new GetClusterInfoRequest(), cancellationToken: stop);
        var cluster = info.Settings?.Name is [_, ..] name ? name
            : session.ServerAddresses is [var first, ..] ? $"at {first}" : "of this machine";
        var names = string.Join(", ", Volumes.Select(volume => volume.Name).Distinct());
        ChangeFinding Create(FindingKind kind, string subject, string problem) =>
            new ChangeFinding(kind, subject, problem, "leave out -v to keep the data") { Stack = Project.Stack };
        return
        [
            Create(FindingKind.Volumes, names, $"-v removes {names} from the cluster {cluster}"),
            .. from risk in Volumes.Select(volume => volume.RemovalRisk).OfType<Risk>().DistinctBy(risk => risk.Id)
               let problem = $"{risk.Problem}, and -v removes it from the cluster {cluster}"
               select Create(FindingKind.ProtectedVolume, risk.Data, problem) with { Id = risk.Id },
        ];
    }
}
