using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Model;

namespace Orchestrator.Agent.Standbys;

/// <summary>Deletes the received copies that the leader calls unused, after the time that it has given them.</summary>
internal sealed class ArrivalCleaning(VolumeStore volumes, TimeProvider time)
{
    private Dictionary<string, long> _unusedSince = [];

    public void Run(StandbyOrders orders)
    {
        var nowMs = time.NowMs();
        _unusedSince = orders.UnusedArrivals.Keys
            .ToDictionary(arrival => arrival, arrival => _unusedSince.GetValueOrDefault(arrival, nowMs));
        foreach (var (arrival, keepMs) in orders.UnusedArrivals)
            if (nowMs - _unusedSince[arrival] >= keepMs)
                volumes.DeleteArrival(arrival);
    }
}
