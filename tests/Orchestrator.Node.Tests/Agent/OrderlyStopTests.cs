using System.Collections.Concurrent;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Orchestrator.Agent.Replicas;
using Orchestrator.Agent.Standbys;
using Orchestrator.Engine.Volumes.Pool;
using Orchestrator.Linux;
using Orchestrator.Model;
using Orchestrator.Tests.Agent.Replicas;
using Orchestrator.Tests.Agent.Standbys;
using Orchestrator.Tests.Engine.Volumes.Pool;
using Xunit;

namespace Orchestrator.Tests.Agent;

/// <summary>An owner allows a failover after its stop only if the standby has the last writes.</summary>
[AfterGate]
public sealed class OrderlyStopTests
{
    private readonly ConcurrentQueue<PlannedStop> _announced = [];
    private readonly EndingMachine _machine = new EndingMachine(int.MaxValue);

    [Fact]
    public async Task The_stop_of_the_agent_is_only_announced()
    {
        await StopAsync(shutsDown: false, standbyAsks: false);

        Assert.Equal([PlannedStop.StopAgent], _announced);
        Assert.False(_machine.Ended.IsCompleted);
    }

    [Theory]
    [InlineData(true, PlannedStop.StopNone)]
    [InlineData(false, PlannedStop.StopMachine)]
    public async Task A_shutdown_stops_the_writer_and_waits_for_the_standby(bool standbyAsks, PlannedStop last)
    {
        await StopAsync(shutsDown: true, standbyAsks);

        Assert.Equal((PlannedStop.StopMachine, last), (_announced.First(), _announced.Last()));
        Assert.True(_machine.Ended.IsCompleted);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_slow_start_does_not_hide_the_leader_from_a_shutdown(bool isRegistered)
    {
        await using var lab = await PoolLab.OpenAsync();
        // A node with a standby would announce its shutdown in any case.
        var parts = new StandbyParts(lab.Engine, BootTime.Provider, NullLogger.Instance)
        {
            Identity = () => throw new InvalidOperationException(), Now = () => default,
            Pull = (_, _) => Task.CompletedTask, Extend = (_, _) => { },
        };
        var node = new StandbyNode(parts, () => { });
        var nowMs = 1L;
        var lease = new NodeLease(() => nowMs, _ => { });
        nowMs += 20_000;
        if (isRegistered)
            lease.NoteRegistration();
        var replicas = new ReplicaTable(_machine, BootTime.Provider, CancellationToken.None);

        await new OrderlyStop(node, replicas, lease, AnnounceAsync, BootTime.Provider, NullLogger.Instance)
            .RunAsync(() => Task.FromResult(true));

        Assert.Equal(isRegistered ? [PlannedStop.StopMachine] : [], _announced);
    }

    private Task AnnounceAsync(PlannedStop stop, CancellationToken limit)
    {
        _announced.Enqueue(stop);
        return Task.CompletedTask;
    }

    private async Task StopAsync(bool shutsDown, bool standbyAsks)
    {
        await using var lab = await PoolLab.OpenAsync();
        lab.Engine.Volumes.CreatePooled("data");
        await using var owner = new OwnerLab(lab.Engine);
        var copy = await owner.CopyAsync();
        using var ended = new CancellationTokenSource(2 * Wait.Limit);
        var replicas = new ReplicaTable(_machine, BootTime.Provider, ended.Token);
        replicas.Resume([new ReplicaRecord(Writer(), new Observed { State = ReplicaState.Running })]);

        var stopping = new OrderlyStop(
            owner.Node, replicas, _machine.Lease, AnnounceAsync, BootTime.Provider, NullLogger.Instance)
            .RunAsync(() => Task.FromResult(shutsDown));
        await Wait.UntilAsync(async () =>
        {
            copy = standbyAsks ? await owner.CopyAsync(copy) : copy;
            return stopping.IsCompleted;
        });
        await stopping;
        lab.Engine.Volumes.Copies.CommitFirst("followed", new GoodCopy(1, "late", 0));
        Assert.Equal(shutsDown, lab.Engine.Volumes.Copies.Find("followed")!.IsBeforeShutdown);
        await ended.CancelAsync();
    }

    private Assignment Writer()
    {
        var container =
            new ContainerSpec { Mounts = { new MountSpec { Source = "data", Standby = new StandbyPolicy() } } };
        return new Assignment
        {
            ReplicaId = _machine.Id, Desired = DesiredState.DesiredRunning,
            Spec = new ServiceSpec { Container = container },
        };
    }
}
