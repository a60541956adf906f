using Orchestrator.Agent.Networking;
using Orchestrator.Agent.Session;
using Orchestrator.Model;

namespace Orchestrator.Simulation.Agents;

/// <summary>Describes the simulated node to the servers, and applies the networks that they assign to it.</summary>
internal sealed class SimulatedNode(SimulatedAgent agent, SimulatedDispatcher servers) : ISessionNode
{
    private static readonly GuestReport s_nobody = new();
    private static readonly MachineReport s_nothing = new();

    public IEnumerable<string> Troubles => [];

    public string TunnelKey => "";

    private NodeCondition? Condition => agent.Machine.Ailment?.FindCondition(agent.Cluster.Time.NowMs);

    public Register Introduce()
    {
        agent.Files.BeginSession();
        return new Register
        {
            NodeId = agent.NodeId,
            Hostname = agent.NodeId,
            Description = agent.Machine.Description,
            Labels = { agent.Machine.Labels },
            Process = agent.Cluster.ExtendsLeases || agent.Cluster.Nodes is not null ? agent.Process : "",
            Stop = agent.Stop ?? PlannedStop.StopNone,
            DiskIsBroken = Condition?.Kind == NodeConditionKind.NodeBroken,
        };
    }

    public void Accept(Registered registered)
    {
    }

    public void Remember(IReadOnlyList<string> servers)
    {
    }

    public int FollowAuthority(int step) => 0;

    public void FollowDrain(bool isDrained)
    {
    }

    public Task MoveOnAsync(Exception failure, CancellationToken cancellationToken)
    {
        servers.MoveOn();
        return Task.CompletedTask;
    }

    public Task<bool> ApplyAsync(IReadOnlyList<Assignments> all, CancellationToken cancellationToken) =>
        agent.Sleep.FollowAsync(all, () => ChangeRulesAsync(all, cancellationToken));

    private async Task<bool> ChangeRulesAsync(IReadOnlyList<Assignments> all, CancellationToken cancellationToken)
    {
        await agent.WorkAsync(agent.Cluster.Dice.Between(1, 8), cancellationToken);
        foreach (var assignments in all)
        {
            agent.Plane.Merge(assignments);
            agent.Kept.Apply(assignments);
            agent.Serving.Apply(assignments);
        }
        agent.Machine.Routes.Follow(agent.Plane.Endpoints);
        if (!agent.Machine.IsDiskFull)
            agent.Machine.Plane = agent.Plane.ToWhole();
        else if (agent.Machine.Ailment is null)
            throw new IOException("no space left on device");
        return all.Any(a => a.Whole || a.NetworksSet || a.PeersSet || a.ServerPortsSet
            || AssignedNetworks.NamedIn(a).Any());
    }

    public void Serve(OpenStream stream) => throw new NotSupportedException("nobody asks for streams here");

    public GuestReport Guests() => s_nobody;

    public MachineReport Machine() => agent.Cluster.KeepsData ? agent.Files.Report()
        : agent.Cluster.Nodes is not { } story ? s_nothing
        : new MachineReport
        {
            Programs = new ProgramPorts(),
            Condition = Condition,
            UnreachedNodes = { story.FindUnreached(agent.Machine) },
        };

    public void Apply(StandbyOrders orders) => agent.Copies.Apply(orders);

    public void Apply(DataOrders orders) => agent.Files.Apply(orders);

    public StandbyReport Standbys() => agent.Copies.Report();

    public SleepReport Sleep() => agent.Sleep.Report;

    public ImageReport? Images(bool isFirst) => null;

    public UsageReport Measure() => new();

    public Holdings Holdings() => new Holdings { Volumes = { agent.Machine.Pool.Stored } };
}
