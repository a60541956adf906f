using System.CommandLine;
using Orchestrator.Cli.Calls;
using Orchestrator.Cli.Stacks;
using Orchestrator.Cli.Waiting;
using Orchestrator.Compose.Loading;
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

    /// <summary>The services that the command means.</summary>
    public IReadOnlyList<Service> Chosen { get; init; } = [];

    /// <summary>True if the command means the whole stack, and thus its runs, too.</summary>
    public bool IsWhole { get; init; }

    /// <summary>The merged files, or null if there are none that can be read.</summary>
    public ComposeDocument? Files { get; init; }

    /// <summary>The services that no profile of the files has.</summary>
    public List<Service> Orphans =>
        Files is null ? [] : [.. Services.Except(Match([.. Files.Services, .. Files.Inactive]))];

    /// <summary>Reads the stack that the options or the files name, and chooses the services as Docker Compose does:
    /// the named ones, or else those of the files' active profiles. One that the cluster lacks is no error.</summary>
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
        var files = compose.FindDocument(session, parse);
        ServiceChoice.Check(
            [.. project.Services.Select(service => service.Name), .. files?.Services ?? [], .. files?.Inactive ?? []],
            names);
        return (project with { Files = files }).Choose(names, usesFiles: !compose.NamesOnlyProject(parse));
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

    /// <summary>Returns these services, and those that the cluster derives from them.</summary>
    public List<Service> Match(IReadOnlyCollection<string> written) =>
        [.. Services.Where(service => DerivedServices.BelongsTo(service.Name, written))];

    /// <summary>Returns the same project, in which a command means only these services.</summary>
    public DeployedProject Only(IEnumerable<Service> services) => this with { Chosen = [.. services], IsWhole = false };

    public bool IsStep(Service service) => Services.Any(owner => StartSteps.Of(owner.Spec).Contains(service.Name));

    public bool HasEnded(Service service) => EndedServices.HasEnded(service, Replicas);

    /// <summary>Returns whether the service exists, and is neither stopped nor has ended.</summary>
    public bool IsActive(string name) => Find([name]) is [{ Stopped: false } service] && !HasEnded(service);

    public List<Replica> RunningOf(Service service) =>
    [
        .. Replicas.Where(replica => replica.ServiceId == service.Id && replica.State() == ReplicaState.Running)
            .Where(replica => replica.Desired == DesiredState.DesiredRunning).OrderBy(replica => replica.Slot),
    ];

    /// <summary>Stops the chosen services, and waits for their end. Each outlives those that depend on it.</summary>
    public async Task StopAsync(Session session, bool isDown, Ending? how, CancellationToken stop)
    {
        var groups = ServiceLinks.OrderStops(Chosen.Select(service => service.Spec));
        foreach (var group in groups)
        {
            var isRest = IsWhole && group == groups[^1];
            var request = new SwitchStackRequest
            {
                Name = Stack, Services = { isRest ? [] : group }, Down = isDown, RequestId = Session.NewRequestId(),
                Ending = how,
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

    // A step has ended long ago, and would run again if it were stopped and started with its service.
    private DeployedProject Choose(IReadOnlyList<string> names, bool usesFiles)
    {
        if (names.Count > 0)
            return Only(Match(names).Where(service => names.Contains(service.Name) || !IsStep(service)));
        var chosen = usesFiles && Files is not null ? Match([.. Files.Services]) : [.. Services];
        return this with { Chosen = chosen, IsWhole = chosen.Count == Statuses.Count };
    }
}
