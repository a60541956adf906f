using Orchestrator.Agent.Endpoints;
using Orchestrator.Agent.Networking;
using Orchestrator.Agent.Replicas;
using Orchestrator.Agent.Routes;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.Sleeping;

/// <summary>Asks the parts of this node whether services with <c>x-orc-sleep</c> are in use.</summary>
internal sealed class UseSearch(
    Ingress http, EndpointTable table, DataPlane dataPlane, ReplicaTable replicas, ReplicaSurroundings around,
    TimeProvider time) : IUseSearch
{
    private readonly ConnectionUse _connections = new ConnectionUse();
    private readonly CpuUse _cpu = new CpuUse();

    public Task NoticeCallsAsync(Action called) => table.NoticeCallsAsync(called);

    public Task<IReadOnlyList<string>> TakeCalledAsync() => table.TakeCalledAsync();

    public async Task<Findings?> LookAsync(IReadOnlyCollection<string> serviceIds)
    {
        var services = serviceIds.Select(dataPlane.FindEndpoint).OfType<ServiceEndpoint>()
            .Where(service => service.Sleep is not null).ToDictionary(service => service.ServiceId);
        var own = replicas.All.Where(r => r.Observed.State == ReplicaState.Running).ToList();
        await EndStartsAsync(own, services);
        if (await http.LookAsync() is not { } requests)
            return null;
        string[] used =
        [
            .. requests.Used, .. await FindConnectedAsync(services.Values),
            .. FindWorking([.. own.Select(r => r.Assignment).Where(r => services.ContainsKey(r.ServiceId))], services),
        ];
        return new Findings(used, requests.Waiting, requests.Monitored);
    }

    private async Task EndStartsAsync(IEnumerable<ReplicaRunner> own, Dictionary<string, ServiceEndpoint> services)
    {
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var replica in own)
            if (services.GetValueOrDefault(replica.Assignment.ServiceId) is not { } service
                || nowMs - replica.Observed.StartedMs > service.Sleep.TimeoutMs)
                await dataPlane.EndStartAsync(replica.Id);
    }

    private async Task<IEnumerable<string>> FindConnectedAsync(IEnumerable<ServiceEndpoint> services)
    {
        var byAddress = ConnectionUse.ServicesByAddress(services);
        if (byAddress.Count == 0)
            return [];
        var connections = await table.ListConnectionsAsync(byAddress.Select(group => group.Key).ToHashSet());
        var containers = dataPlane.Networks.Attachments.SelectMany(a => a.Addresses.Values).ToHashSet();
        return _connections.FindUsed(connections, byAddress, containers);
    }

    private IEnumerable<string> FindWorking(List<Assignment> own, Dictionary<string, ServiceEndpoint> services)
    {
        var times = from replica in own
                    let cpu = around.FindCpu(replica)
                    where cpu is not null
                    select (replica.ReplicaId, cpu.ReadOwnNs(), services[replica.ServiceId].Sleep.CpuPercent);
        var busy = _cpu.FindBusy(times, time.NowMs());
        return own.Where(r => busy.Contains(r.ReplicaId)).Select(r => r.ServiceId);
    }
}
