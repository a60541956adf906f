using Microsoft.Extensions.Logging;
using Orchestrator.Agent.Replicas;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Networks;
using Orchestrator.Local.Health;
using Orchestrator.Model;
using Orchestrator.Simulation.Machines;

namespace Orchestrator.Simulation.Agents;

/// <summary>Gives the agent's loops access to the simulated machine.</summary>
internal sealed class AgentMachine(SimulatedAgent agent) : IReplicaMachine
{
    private const int CleaningMs = 30, MomentMs = 250, LookMs = 50;

    private static readonly Turn s_turn = new();

    public NodeLease Lease => agent.Lease;

    public ILogger Logger => agent.Logger;

    // The other stories have no restarts by nodes, so that their fixed seeds keep their runs.
    public bool Renews => agent.Cluster.Nodes is not null;

    private SimulatedMachine Machine => agent.Machine;

    public IContainer? Find(string replicaId) => Machine.Containers.GetValueOrDefault(replicaId);

    public Attachment? FindAttachment(string replicaId) =>
        Machine.Containers.GetValueOrDefault(replicaId)?.Attachment;

    // In the other stories the machine cannot list ports, so that their fixed seeds keep their runs.
    public IReadOnlyCollection<int>? ListOpenPorts(string replicaId) =>
        agent.Cluster.Releases ? Machine.Containers.GetValueOrDefault(replicaId)?.OpenPorts : null;

    public void Save(ReplicaRecord record) => Machine.Save(record);

    public void Report(string replicaId, Observed observed) => agent.Reports.Put(replicaId, observed);

    public Task<IDisposable> TakeTurnAsync(CancellationToken cancellationToken) => Task.FromResult<IDisposable>(s_turn);

    public async Task<Attachment?> CreateAsync(
        Assignment replica, Action<string> report, CancellationToken cancellationToken)
    {
        await PullAsync(new() { Image = replica.Spec.Container.Image }, cancellationToken);
        await AwaitDiskAsync(cancellationToken);
        while (!replica.SharedVolumes.All(each => agent.Cluster.Machine(each.NodeId)!.Serves(each, replica.ReplicaId)))
            await agent.WorkAsync(MomentMs, cancellationToken);
        var volumes = agent.Cluster.KeepsData ? SimulatedPool.AllVolumesOf(replica) : SimulatedPool.VolumesOf(replica);
        Machine.Pool.Provide(replica, volumes, Machine.Name);
        Machine.Pool.Known.UnionWith(SimulatedPool.VolumesOf(replica).Where(replica.FoundVolumes.ContainsKey));
        return Machine.IsDiskFull ? throw new ContainerException("no space left on device")
            : Machine.Create(replica).Attachment;
    }

    /// <summary>Pulls the container's image unless the machine has it.</summary>
    public async Task PullAsync(ImagePull container, CancellationToken cancellationToken)
    {
        await agent.WorkAsync(Machine.PullMs(container.Image), cancellationToken);
        if (Machine.WhyNotPulled(container.Image) is { } error)
            throw new ContainerException(error);
        Machine.Images.Add(container.Image);
    }

    public async Task StartAsync(Assignment replica, ContainerLease? lease, CancellationToken cancellationToken)
    {
        var container = Machine.Containers[replica.ReplicaId];
        Machine.Start(container, lease);
        await container.AwaitStartAsync(CancellationToken.None);
        if (container.Record.Exit?.Error is { } error)
            throw new ContainerException(error);
    }

    public async Task RenewAsync(string replicaId)
    {
        await AwaitDiskAsync(CancellationToken.None);
        Machine.Recreate(Machine.Containers[replicaId]);
    }

    public ProbePlan? ProbesOf(ContainerSpec spec) => ProbePlan.Of(spec, null);

    public IHealthProbe ProbeOf(Assignment replica, ProbeKind kind, HealthCheck check) =>
        new SimulatedProbe(agent, Machine.Containers[replica.ReplicaId], kind);

    public async Task DrainAsync(Assignment replica, Func<bool> isUrgent, CancellationToken cancellationToken)
    {
        agent.Thread.Check(() => agent.Cluster.Checks.Stopping(agent, replica));
        var container = Machine.Containers[replica.ReplicaId];
        var limit = replica.Spec.DrainMs > 0 ? replica.Spec.DrainMs : MomentMs;
        container.ServeLastRequests(Machine.BootMs + Math.Min(limit, agent.Cluster.Dice.Of(0, 40, 400)), isUrgent);
        while (container.HasRequests)
            await Task.WhenAny(
                container.Ended, Task.Delay(TimeSpan.FromMilliseconds(LookMs), agent.Time, cancellationToken));
    }

    public bool HasProcesses(string replicaId) => Machine.Containers.GetValueOrDefault(replicaId)?.MayWrite == true;

    public async Task ReleaseAsync(Assignment replica)
    {
        FailSometimes();
        if (Find(replica.ReplicaId) is { } container)
            await container.StopAsync(TimeSpan.Zero);
        await agent.WorkAsync(CleaningMs, CancellationToken.None);
        await AwaitDiskAsync(CancellationToken.None);
    }

    public async Task RemoveAsync(string replicaId)
    {
        FailSometimes();
        if (Find(replicaId) is { } container)
            await container.StopAsync(TimeSpan.Zero);
        await agent.WorkAsync(CleaningMs, CancellationToken.None);
        await AwaitDiskAsync(CancellationToken.None);
        Machine.Forget(replicaId);
    }

    private async Task AwaitDiskAsync(CancellationToken cancellationToken)
    {
        while (Machine.Ailment?.Kind == AilmentKind.HangingDisk)
            await agent.WorkAsync(MomentMs, cancellationToken);
    }

    // A slow machine sometimes fails, so that the agent's runners must try again.
    private void FailSometimes()
    {
        if (Machine.SlowMs > 0 && agent.Cluster.Dice.Chance(20))
            throw new ContainerException("the runtime did not answer in time");
    }

    private sealed class Turn : IDisposable
    {
        public void Dispose()
        {
        }
    }
}
