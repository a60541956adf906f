using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Operating;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Stacks;

/// <summary>The replicas and jobs that <c>orc ps</c> shows. They come from the cluster. If no server can be reached,
/// this machine's agent lists the replicas on this machine.</summary>
internal sealed record ListedReplicas(
    IReadOnlyList<Replica> Replicas, IReadOnlyDictionary<string, string> Hostnames,
    IReadOnlyDictionary<string, Service> Services, IReadOnlyList<(Service Job, string Words)> Jobs)
{
    public bool IsEmpty => Replicas.Count + Jobs.Count == 0;

    public static async Task<ListedReplicas> GetAsync(
        Session session, ListReplicasRequest asked, CancellationToken cancellation)
    {
        try
        {
            return await OfClusterAsync(session, asked, cancellation);
        }
        catch (RefusedException e) when (e.ExitCode == ExitCode.Unreachable && IsOfMachine(session, asked))
        {
            return await OfMachineAsync(session, asked, cancellation);
        }
    }

    // Returns whether this machine's agent may answer when the cluster does not. It knows only its own replicas. So it
    // must not answer if the user asked for another cluster (--context) or for a node.
    private static bool IsOfMachine(Session session, ListReplicasRequest asked) =>
        session.HasEngine && !session.NamesContext && asked.Node.Length == 0;

    private static async Task<ListedReplicas> OfClusterAsync(
        Session session, ListReplicasRequest asked, CancellationToken cancellation)
    {
        var replicas = session.Api.ListReplicasAsync(asked, cancellationToken: cancellation).ResponseAsync;
        var hostnames = NodeCommands.HostnamesAsync(session, cancellation);
        var statuses = session.Api.ListServicesAsync(
            new ListServicesRequest { Stack = asked.Stack }, cancellationToken: cancellation).ResponseAsync;
        await Task.WhenAll(replicas, hostnames, statuses);
        var services = (await statuses).Services.Select(status => status.Service).ToList();
        return new(
            (await replicas).Replicas, await hostnames, services.ToDictionary(service => service.Id),
            session.Json ? [] : ListJobs(asked, services));
    }

    private static async Task<ListedReplicas> OfMachineAsync(
        Session session, ListReplicasRequest asked, CancellationToken cancellation)
    {
        var request = new ListLocalRequest { All = asked.All, Replicas = true };
        var answer = await session.Containers.ListAsync(request, cancellationToken: cancellation);
        session.Warn([
            "this list shows only this machine; to see the whole cluster, copy admin.json from a server's data "
            + $"directory to {AdminContext.DefaultPath}",
        ]);
        var replicas = answer.Replicas.Where(r => asked.Stack.Length == 0 || asked.Stack == r.Stack)
            .Where(r => asked.Service.Length == 0 || asked.Service == r.Service || asked.Service == r.ServiceId)
            .ToList();
        var hostnames = replicas.Select(r => r.NodeId).Distinct().ToDictionary(id => id, _ => answer.Hostname);
        return new(replicas, hostnames, new Dictionary<string, Service>(), []);
    }

    /// <summary>Returns the scheduled jobs, each with a description. They are listed separately, because a job has no
    /// replicas between its runs.</summary>
    private static List<(Service Job, string Words)> ListJobs(ListReplicasRequest asked, List<Service> services)
    {
        var jobs = services.Where(s => s.Spec?.IsScheduled() == true)
            .Where(s => asked.Service.Length == 0 || asked.Service == s.Name || asked.Service == s.Id);
        return [.. jobs.Select(s => (s, JobWords.Of(s, services)))];
    }
}
