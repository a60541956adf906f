using Orchestrator.Cli.Calls;
using Orchestrator.Model;
using Orchestrator.Model.History;

namespace Orchestrator.Cli.Stacks;

/// <summary>Finds what the names in <c>orc stats --since</c> mean.</summary>
internal static class LoadSubjects
{
    /// <summary>Without names, it takes the stack of this directory, or else all services.</summary>
    public static async Task<List<string>> FindAsync(Session session, string[] names, CancellationToken stop)
    {
        var all = (await session.Api.ListServicesAsync(new ListServicesRequest(), cancellationToken: stop)).Services;
        var known = new ServiceNames(all, ServiceNames.FindProject(session, all));
        if (names.Length == 0)
            return [.. OfServices(known.TryFind("")?.Services ?? all).Order(StringComparer.Ordinal)];
        var subjects = new List<string>();
        foreach (var name in names)
            subjects.AddRange(known.TryFind(name) is { } found ? OfServices(found.Services)
                : await FindOtherAsync(session, known, name, stop));
        return subjects;
    }

    private static IEnumerable<string> OfServices(IEnumerable<ServiceStatus> services) =>
        services.Select(status => Subjects.OfService(status.Service.Id));

    // The load of a removed service or node is still stored, so the servers are asked for a name that nothing has now.
    private static async Task<IEnumerable<string>> FindOtherAsync(
        Session session, ServiceNames known, string name, CancellationToken stop)
    {
        if (name.LastIndexOf('.') is > 0 and var dot && int.TryParse(name[(dot + 1)..], out var slot)
            && known.TryFind(name[..dot]) is { IsStack: false } service)
            return [$"replica:{service.Services[0].Service.Id}.{slot}"];
        var subject = name.Contains('/', StringComparison.Ordinal) ? Subjects.OfService(name) : $"node:{name}";
        var stored = await new Histories.HistoriesClient(session.Servers).ReadMetricsAsync(
            new ReadMetricsRequest { Subject = subject, SinceMs = 1 }, cancellationToken: stop);
        return stored.Points.Count > 0 ? [subject] : OfServices(known.Find(name).Services);
    }
}
