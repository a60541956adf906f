using Orchestrator.Model.State;

namespace Orchestrator.Model.Sleeping;

/// <summary>Tells how the services of one stack keep each other awake.</summary>
internal sealed class StackSleepers(ClusterState state, IReadOnlyList<Service> services)
{
    private readonly ServiceNeeds _needs = new ServiceNeeds(services.Select(service => service.Spec));

    /// <summary>Returns the service, and the sleepers that need it and that it needs, too. They fall asleep together,
    /// because each would wait for the others.</summary>
    public List<Service> GroupOf(Service service) =>
    [
        service,
        .. ClientsOf(service).Where(other =>
            other.Sleep is not null && Runs(other) && _needs.Of(service.Name).Contains(other.Name)),
    ];

    /// <summary>Returns a service that needs this one and should run, or null.</summary>
    public Service? FindActiveClient(Service service) => ClientsOf(service).FirstOrDefault(IsActive);

    /// <summary>Returns a service that must have ended before this one sleeps, or null.</summary>
    public Service? FindEarlierClient(Service service) => ClientsOf(service).Where(Runs)
        .ExceptBy(GroupOf(service).Select(member => member.Id), client => client.Id).FirstOrDefault();

    private IEnumerable<Service> ClientsOf(Service service) =>
        services.Where(other => other.Id != service.Id && _needs.Of(other.Name).Contains(service.Name));

    private bool IsActive(Service service) => service.Sleep?.IsClosed() != true && !service.Removing
        && (service.Sleep?.Phase == SleepPhase.Waking || state.ReplicasOf(service.Id).All
            .Any(replica => replica.IsLive() && replica.Desired == DesiredState.DesiredRunning));

    private bool Runs(Service service) =>
        service.Sleep?.Phase == SleepPhase.Waking || state.ReplicasOf(service.Id).All.Any(replica => replica.IsLive());
}
