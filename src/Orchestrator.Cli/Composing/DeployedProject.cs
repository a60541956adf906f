using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Model.Stacks;
using Orchestrator.Model.Status;

namespace Orchestrator.Cli.Composing;

/// <summary>The stack of a compose project as the cluster has it. It need not exist.</summary>
/// <param name="Statuses">Its services, without runs and those that are being removed.</param>
internal sealed record DeployedProject(
    string Stack, IReadOnlyList<ServiceStatus> Statuses, IReadOnlyList<Replica> Replicas)
{
    public IEnumerable<Service> Services => Statuses.Select(status => status.Service);

    /// <summary>Reads the stack that the options or the files name, and checks the names of services. One that the
    /// file has but the cluster lacks is no error.</summary>
    public static async Task<DeployedProject> ReadAsync(
        Session session, ParseResult parse, ComposeOptions compose, IReadOnlyList<string> names, CancellationToken stop)
    {
        var named = compose.FindProject(session, parse) ?? throw new RefusedException(
            "this directory has no compose file; name one with -f, or the project with -p, before the verb");
        var project = await ReadAsync(session, named.Stack, stop);
        if (named.Error is { } error && project.Statuses.Count == 0)
            throw new RefusedException($"{error}", ExitCode.Usage);
        if (named.Error is not null)
            session.WarnOnce($"{named.Error}; this directory still means stack {named.Stack}");
        var deployed = project.Services.Select(service => service.Name).ToList();
        if (names.Except(deployed).Any())
            ServiceChoice.Check([.. deployed, .. compose.FindServices(session, parse) ?? []], names);
        return project;
    }

    public static async Task<DeployedProject> ReadAsync(Session session, string stack, CancellationToken stop)
    {
        var services = await session.Api.ListServicesAsync(
            new ListServicesRequest { Stack = stack }, cancellationToken: stop);
        var replicas = await session.Api.ListReplicasAsync(
            new ListReplicasRequest { Stack = stack }, cancellationToken: stop);
        var own = services.Services.Where(status => status.Service is { Removing: false, Run: null });
        return new DeployedProject(stack, [.. own.OrderBy(status => status.Service.Name)], replicas.Replicas);
    }

    /// <param name="names">Empty means all.</param>
    public List<Service> Find(IReadOnlyCollection<string> names) =>
        [.. Services.Where(service => names.Count == 0 || names.Contains(service.Name))];

    public bool HasEnded(Service service) => EndedServices.HasEnded(service, Replicas);

    /// <summary>Returns whether the service exists, and is neither stopped nor has ended.</summary>
    public bool IsActive(string name) => Find([name]) is [{ Stopped: false } service] && !HasEnded(service);

    public List<Replica> RunningOf(Service service) =>
    [
        .. Replicas.Where(replica => replica.ServiceId == service.Id && replica.State() == ReplicaState.Running)
            .Where(replica => replica.Desired == DesiredState.DesiredRunning).OrderBy(replica => replica.Slot),
    ];

    /// <summary>Stops services, and waits for their end. Each one outlives those that depend on it.</summary>
    /// <param name="names">Empty means the whole stack with its runs.</param>
    public async Task StopAsync(Session session, IReadOnlyCollection<string> names, bool isDown, CancellationToken stop)
    {
        var groups = ServiceLinks.OrderStops(Find(names).Select(service => service.Spec));
        foreach (var group in groups)
        {
            var isRest = names.Count == 0 && group == groups[^1];
            var request = new SwitchStackRequest
            {
                Name = Stack, Services = { isRest ? [] : group }, Down = isDown, RequestId = Session.NewRequestId(),
            };
            await session.Api.StopStackAsync(request, cancellationToken: stop);
            await RemovalWait.AwaitEndAsync(session, Stack, stop, isRest ? null : group);
            foreach (var name in group)
                session.Error.WriteLine($"{name}: {(isDown ? "down" : "stopped")}");
        }
    }

    /// <summary>Waits until the replicas of these services have started, even if they are not healthy.</summary>
    public Task<int> AwaitStartsAsync(
        Session session, AppliedChange change, IReadOnlyCollection<string> names, CancellationToken stop)
    {
        var starts = change with { Judged = names, AwaitsOnlyStarts = true };
        return new StackWait(session, Stack, starts, null, StackJudge.UsualSettle).RunAsync(stop);
    }
}
