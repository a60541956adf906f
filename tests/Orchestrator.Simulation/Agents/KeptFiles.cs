using Orchestrator.Model;
using Orchestrator.Model.Volumes;
using Orchestrator.Simulation.Machines;

namespace Orchestrator.Simulation.Agents;

/// <summary>Reports the volumes and the replaced files of a machine, and follows the leader's orders for them.
/// </summary>
internal sealed class KeptFiles(SimulatedAgent agent)
{
    private const int TendMs = 2000, ContactMs = 8000;

    private DataOrders? _orders;

    private SimulatedPool Pool => agent.Machine.Pool;

    public MachineReport Report() => new MachineReport
    {
        Volumes = { Pool.Stored },
        Replaced =
        {
            Pool.Replaced.Select(each => new ReplacedFiles
            {
                Id = each.Key, Volume = each.Value.Volume, Identity = each.Value.Files.Identity,
            }),
        },
    };

    /// <summary>Forgets the orders of an earlier session, as the agent does.</summary>
    public void BeginSession()
    {
        if (_orders is not null)
            _orders = new DataOrders();
    }

    public void Apply(DataOrders orders)
    {
        if (_orders is null)
            agent.After(TendMs, Tend);
        _orders = orders;
        foreach (var ordered in orders.Identities)
            if (Pool.Files.GetValueOrDefault(ordered.Name) is { } files && files.Arrival == ordered.Arrival
                && DataRules.Matches(ordered.Identity, ordered.Arrival, files.Describe(ordered.Name)))
                Pool.Files[ordered.Name] = files with { Identity = ordered.Identity };
    }

    /// <summary>Decides by chance that the node deletes what it may. It does so only with recent orders.</summary>
    public bool IsShortOfRoom() => agent.Machine.IsInContact(ContactMs) && agent.Cluster.Dice.Chance(5);

    private void Tend()
    {
        foreach (var id in _orders!.Deletable)
            if (IsShortOfRoom() && Pool.Replaced.Remove(id, out var old))
                agent.Cluster.Checks.Deleted(agent.Machine, old.Volume, old.Files.Records, "as replaced files");
        agent.After(TendMs, Tend);
    }
}
