using Orchestrator.Model;
using Orchestrator.Model.Specs;
using Orchestrator.Simulation.Machines;

namespace Orchestrator.Simulation.Agents;

/// <summary>Follows the leader's orders for shared volumes, with the real lease of the agent.</summary>
internal sealed class ServedVolumes(SimulatedAgent agent)
{
    private const int LookMs = 1000;

    private List<ServedVolume>? _orders;

    private SimulatedMachine Machine => agent.Machine;

    public void Apply(Assignments assignments)
    {
        if (!assignments.Whole && !assignments.ServedSet)
            return;
        _orders = [.. assignments.Served];
        Follow();
    }

    public void Look()
    {
        Follow();
        agent.After(LookMs, Look);
    }

    private void Follow()
    {
        foreach (var (name, server) in Machine.Servers.ToList())
            if (_orders?.Exists(order => order.Name == name && order.Server.Equals(server.Id)) == false)
                Machine.Servers.Remove(name);
            else if (_orders is null && agent.Lease.FindStartFor(name) > 0 && server.OpenUntilMs < long.MaxValue)
                Machine.Servers[name] = server with { OpenUntilMs = EndOfLease(name) };
        foreach (var order in (_orders ?? []).Where(order => Machine.Servers.ContainsKey(order.Name) || Begin(order)))
            Machine.Servers[order.Name] = new SimulatedNfsServer(
                order.Server, agent.Cluster.Rules.HasLease(order) ? EndOfLease(order.Name) : long.MaxValue,
                order.Clients.Select(client => client.ReplicaId).ToHashSet());
    }

    private long EndOfLease(string name) =>
        agent.Lease.FindStartFor(name) is > 0 and var fromMs ? fromMs + SharedVolumeSpecs.LeaseMs : 0;

    private bool Begin(ServedVolume order)
    {
        if (order.Image is not null)
            Machine.Pool.Files.TryAdd(order.Name, new SimulatedFiles("", []));
        return !order.IsDoubtful && Machine.Pool.TrySettle(order.Name, order.Server.Arrival);
    }
}
