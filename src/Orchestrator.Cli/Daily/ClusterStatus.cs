using Grpc.Core;
using Orchestrator.Cli.Calls;
using Orchestrator.Model;
using Orchestrator.Model.Alerts;

namespace Orchestrator.Cli.Daily;

/// <summary>All that <c>orc status</c> shows, for the cluster or for one stack.</summary>
/// <param name="Stack">Null for the whole cluster.</param>
/// <param name="Questions">Reminders about the places of data. They are no problems.</param>
/// <param name="Backups">Null if the user may not see them.</param>
internal sealed record ClusterStatus(
    string? Stack, IReadOnlyList<MachineRow> Machines, IReadOnlyList<ServiceRow> Services,
    IReadOnlyList<Finding> Problems, IReadOnlyList<Finding> Questions, IReadOnlyList<DataBackup>? Backups)
{
    /// <summary>The number of problems of other stacks that are left out.</summary>
    public int OtherProblems { get; init; }

    /// <summary>Whether the cluster survives each single machine. It is null if the servers do not tell.</summary>
    public Survival? Survival { get; init; }

    /// <summary>The last rehearsal of each stack's backups.</summary>
    public IReadOnlyList<BackupProof> Proofs { get; init; } = [];

    public static async Task<ClusterStatus> ReadAsync(Session session, CancellationToken stop)
    {
        using var watch = session.Api.WatchCluster(new Nothing(), cancellationToken: stop);
        var info = session.Api.GetClusterInfoAsync(new(), cancellationToken: stop).ResponseAsync;
        var alerts = session.Alerting.ListAlertsAsync(new(), cancellationToken: stop).ResponseAsync;
        var known = TryExamineAsync(session, stop);
        var seen = await watch.ResponseStream.MoveNext(stop) ? watch.ResponseStream.Current : new ClusterUpdate();
        return Of(seen, await info, await alerts, await known);
    }

    public static ClusterStatus Of(
        ClusterUpdate seen, GetClusterInfoResponse info, AlertBook alerts, ExamineResponse? known)
    {
        var replicas = seen.Replicas.ToLookup(replica => replica.ServiceId);
        var services = seen.Services.Where(status => status.Service.Run is null)
            .OrderBy(status => status.Service.Id, StringComparer.Ordinal)
            .Select(status => new ServiceRow(
                status, ServiceAddresses.Of(status.Service, seen.Nodes, replicas[status.Service.Id]))).ToList();
        // The alerts are up to a round older, so they count only for a user who gets no findings.
        var present = known?.Findings ?? alerts.Alerts.Where(alert => alert.EndedMs == 0).Select(a => a.Finding);
        var found = AlertRules.KeepHeaviest(present.Where(finding => !AlertRules.IsNotice(finding))).ToList();
        var unexplained = services.Where(row => !row.IsFine && !found.Exists(each => each.About == row.Service.Id));
        return new ClusterStatus(
            null, MachineRow.ListAll(info, seen.Nodes), services,
            [.. found.Concat(unexplained.Select(Describe)).OrderByDescending(finding => finding.Outage)],
            known?.Questions ?? [], known?.Backups)
        {
            Survival = known?.Survival, Proofs = known?.Proofs ?? [],
        };
    }

    /// <summary>Keeps one stack, and the problems that concern all stacks.</summary>
    public ClusterStatus Narrow(string stack)
    {
        var problems = Problems.Where(finding => finding.Stack.Length == 0 || finding.Stack == stack).ToList();
        return new ClusterStatus(
            stack, Machines, [.. Services.Where(row => row.Service.Stack == stack)], problems,
            [.. Questions.Where(question => question.Stack == stack)],
            Backups?.Where(data => data.Kind == SavedKind.Volume && data.Stack == stack).ToList())
        {
            OtherProblems = Problems.Count - problems.Count, Survival = Survival,
            Proofs = [.. Proofs.Where(proof => proof.Stack == stack)],
        };
    }

    private static Finding Describe(ServiceRow row) => new Finding
    {
        Subject = "service", Stack = row.Service.Stack, About = row.Service.Id,
        Problem = $"{row.Service.Id} is {row.State}", Remedy = $"`orc ps {row.Service.Stack}` shows why",
    };

    // A user with rights for single stacks may not examine the cluster.
    private static async Task<ExamineResponse?> TryExamineAsync(Session session, CancellationToken stop)
    {
        try
        {
            return await session.Api.ExamineAsync(new ExamineRequest { Quick = true }, cancellationToken: stop);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.PermissionDenied)
        {
            return null;
        }
    }
}
