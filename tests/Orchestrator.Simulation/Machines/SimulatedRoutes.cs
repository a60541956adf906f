using Orchestrator.Agent.Networking;
using Orchestrator.Agent.Sleeping;
using Orchestrator.Model;
using Orchestrator.Simulation.Running;

namespace Orchestrator.Simulation.Machines;

/// <summary>A machine's process for HTTP routes. It holds and passes requests also while the agent is away.</summary>
internal sealed class SimulatedRoutes(SimulatedCluster cluster, SimulatedMachine machine) : IUseSearch
{
    private const int RetryMs = 50;
    private readonly List<SimulatedRequest> _open = [];
    private readonly List<string> _ended = [], _failures = [];

    /// <summary>The services that can sleep, with the backends that get new requests.</summary>
    public IReadOnlyList<ServiceEndpoint> Endpoints { get; private set; } = [];

    public IReadOnlyList<SimulatedRequest> Open => _open;

    public IReadOnlyList<string> Failures => _failures;

    public void Follow(IEnumerable<ServiceEndpoint> endpoints) => Endpoints =
    [
        .. endpoints.Where(endpoint => endpoint.Sleep is not null).Select(SleepingBackends.Remove)
            .OrderBy(endpoint => endpoint.ServiceId, StringComparer.Ordinal),
    ];

    public void LosePower()
    {
        Endpoints = [];
        _open.Clear();
    }

    public void Accept(string serviceId, long lastsMs)
    {
        var request = new SimulatedRequest(serviceId, cluster.Time.NowMs, lastsMs);
        cluster.Trace.Write(machine.Name, $"gets a request of {lastsMs} ms for {serviceId}");
        _open.Add(request);
        Pass(request);
        if (request.ReplicaId is null && machine.Agent is { } agent)
            agent.Do(() => agent.Sleep.Want(serviceId));
    }

    public Task NoticeCallsAsync(Action called) => Task.CompletedTask;

    public Task<IReadOnlyList<string>> TakeCalledAsync() => Task.FromResult<IReadOnlyList<string>>([]);

    public async Task<Findings?> LookAsync(IReadOnlyCollection<string> serviceIds)
    {
        var found = new Findings(
            [.. _ended, .. _open.Select(request => request.ServiceId)],
            [.. _open.Where(request => request.ReplicaId is null).Select(request => request.ServiceId)], []);
        _ended.Clear();
        await machine.Agent!.WorkAsync(cluster.Dice.Between(1, 20), CancellationToken.None);
        return found;
    }

    private void Pass(SimulatedRequest request)
    {
        var endpoint = Endpoints.FirstOrDefault(each => each.ServiceId == request.ServiceId);
        var backends = endpoint?.Networks.SelectMany(network => network.Backends) ?? [];
        request.ReplicaId = cluster.Dice.Of(backends, backend => Runs(backend.ReplicaId))?.ReplicaId;
        if (request.ReplicaId is { } replica)
            machine.After(request.LastsMs, () => End(request, Runs(replica) ? null : $"{replica} ended under it"));
        else if (endpoint is null or { SleepState.Phase: SleepPhase.Failed })
            End(request, "it was refused");
        else if (cluster.Time.NowMs - request.ArrivedMs > endpoint.Sleep.TimeoutMs)
            End(request, "it waited in vain");
        else
            machine.After(RetryMs, () => Pass(request));
    }

    private bool Runs(string replicaId) => cluster.Machines.SelectMany(each => each.Running)
        .Any(container => container.Id == replicaId && !container.IsToStop);

    private void End(SimulatedRequest request, string? failure)
    {
        _open.RemoveAll(each => ReferenceEquals(each, request));
        _ended.Add(request.ServiceId);
        if (failure is not null)
            _failures.Add($"the request for {request.ServiceId} from {request.ArrivedMs} ms is lost: {failure}");
    }
}
