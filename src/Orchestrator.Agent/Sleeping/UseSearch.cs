using Orchestrator.Agent.Endpoints;
using Orchestrator.Agent.Networking;
using Orchestrator.Agent.Replicas;
using Orchestrator.Agent.Routes;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Model.Sleeping;

namespace Orchestrator.Agent.Sleeping;

/// <summary>Asks the parts of this node whether services with <c>x-orc-sleep</c> are in use.</summary>
internal sealed class UseSearch(
    Ingress http, EndpointTable table, DataPlane dataPlane, ReplicaTable replicas, ReplicaSurroundings around,
    TimeProvider time) : IUseSearch
{
    private readonly ConnectionUse _connections = new ConnectionUse();
    private readonly CpuUse _cpu = new CpuUse();

    public Task NoticeCallsAsync(Action called) => table.NoticeCallsAsync(called);

    // A companion that is stopping may connect again, and would wake its whole group. Other clients repeat their SYN.
    public async Task<IReadOnlyList<string>> TakeCalledAsync() =>
    [
        .. (await table.TakeCalledAsync()).Where(id => !replicas.All.Any(replica =>
            replica.Observed.State == ReplicaState.Running && IsCompanion(replica.Assignment, id)
            && dataPlane.FindEndpoint(replica.Assignment.ServiceId)?.SleepState?.Phase == SleepPhase.Asleep)),
    ];

    public async Task<Findings?> LookAsync(IReadOnlyCollection<string> serviceIds)
    {
        var services = serviceIds.Select(dataPlane.FindEndpoint).OfType<ServiceEndpoint>()
            .Where(service => service.Sleep is not null).ToDictionary(service => service.ServiceId);
        var own = replicas.All.Where(r => r.Observed.State == ReplicaState.Running).ToList();
        await EndStartsAsync(own, services);
        if (await http.LookAsync() is not { } requests)
            return null;
        var sleepers = own.Select(r => r.Assignment).Where(r => services.ContainsKey(r.ServiceId)).ToList();
        (string Id, SleepUse Use)[] found =
        [
            .. FindFiles(own.Where(r => services.GetValueOrDefault(r.Assignment.ServiceId)?.KeepsFiles == true)),
            .. FindWorking(sleepers, services).Select(id => (id, new SleepUse { Kind = SleepUseKind.Cpu })),
            .. await FindConnectedAsync(services.Values, sleepers),
            .. requests.Used.Select(id => (id, new SleepUse { Kind = SleepUseKind.Request })),
        ];
        var uses = found.DistinctBy(each => each.Id).ToDictionary();
        return new Findings(uses.Keys, requests.Waiting, requests.Monitored) { Uses = uses };
    }

    private async Task EndStartsAsync(IEnumerable<ReplicaRunner> own, Dictionary<string, ServiceEndpoint> services)
    {
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var replica in own)
            if (services.GetValueOrDefault(replica.Assignment.ServiceId) is not { } service
                || nowMs - replica.Observed.StartedMs > service.Sleep.TimeoutMs)
                await dataPlane.EndStartAsync(replica.Id);
    }

    private IEnumerable<(string Id, SleepUse Use)> FindFiles(IEnumerable<ReplicaRunner> own) =>
        from replica in own
        let container = around.Engine.Find(replica.Id)
        where container is not null
        let path = FleetingFiles.FindDataInMemory(replica.Assignment.Spec)
            ?? WrittenFiles.Find(container.ChangesDirectory, replica.Observed.StartedMs)
        where path is not null
        select (replica.Assignment.ServiceId, new SleepUse { Kind = SleepUseKind.File, Detail = path });

    private bool IsCompanion(Assignment client, string serviceId) =>
        dataPlane.FindEndpoint(serviceId) is { Sleep: { } sleep } service && service.Stack == client.Stack
        && (sleep.With.Contains(client.Service) || client.Spec.DependsOn.Any(needed => needed.Service == service.Name));

    private async Task<IEnumerable<(string Id, SleepUse Use)>> FindConnectedAsync(
        IEnumerable<ServiceEndpoint> services, List<Assignment> sleepers)
    {
        var byAddress = ConnectionUse.ServicesByAddress(services);
        if (byAddress.Count == 0)
            return [];
        var connections = await table.ListConnectionsAsync(byAddress.Select(group => group.Key).ToHashSet());
        var containers = dataPlane.Networks.Attachments.SelectMany(a => a.Addresses.Values).ToHashSet();
        var clients = (from replica in sleepers
                       from address in dataPlane.Networks.Find(replica.ReplicaId)?.Addresses.Values.AsEnumerable() ?? []
                       select (address, replica)).ToLookup(pair => pair.address, pair => pair.replica);
        var used = _connections.FindUsed(
            connections, byAddress, containers, (address, id) => clients[address].Any(each => IsCompanion(each, id)));
        return used.Select(use =>
            (use.Key, new SleepUse { Kind = SleepUseKind.Connection, Detail = $"{use.First()}" }));
    }

    private IEnumerable<string> FindWorking(List<Assignment> own, Dictionary<string, ServiceEndpoint> services)
    {
        var times = from replica in own
                    let cpu = around.FindCpu(replica)
                    where cpu is not null
                    select (replica.ReplicaId, cpu.ReadOwnNs(), services[replica.ServiceId].Sleep);
        var busy = _cpu.FindBusy(times, time.NowMs());
        return own.Where(r => busy.Contains(r.ReplicaId)).Select(r => r.ServiceId);
    }
}
