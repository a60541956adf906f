using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Operating;
using Orchestrator.Model;
using Orchestrator.Transport;

namespace Orchestrator.Cli.Stacks;

/// <summary>The replicas and jobs that <c>orc ps</c> shows. They come from the cluster. If no server can be reached,
/// this machine's agent lists the replicas on this machine.</summary>
internal sealed record ListedReplicas(
    IReadOnlyList<Replica> Replicas, IReadOnlyDictionary<string, string> Hostnames,
    IReadOnlyList<(Service Job, string Words)> Jobs)
{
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
        var jobs = session.Json ? Task.FromResult<IReadOnlyList<(Service, string)>>([])
            : JobsAsync(session, asked, cancellation);
        await Task.WhenAll(replicas, hostnames, jobs);
        return new((await replicas).Replicas, await hostnames, await jobs);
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
        return new(replicas, hostnames, []);
    }

    /// <summary>Returns the scheduled jobs, each with a description. They are listed separately, because a job has no
    /// replicas between its runs.</summary>
    private static async Task<IReadOnlyList<(Service Job, string Words)>> JobsAsync(
        Session session, ListReplicasRequest asked, CancellationToken cancellation)
    {
        var request = new ListServicesRequest { Stack = asked.Stack };
        var answer = await session.Api.ListServicesAsync(request, cancellationToken: cancellation);
        var services = answer.Services.Select(s => s.Service).ToList();
        var jobs = services.Where(s => s.Spec?.IsScheduled() == true)
            .Where(s => asked.Service.Length == 0 || asked.Service == s.Name || asked.Service == s.Id);
        return [.. jobs.Select(s => (s, JobWords.Of(s, services)))];
    }
}
