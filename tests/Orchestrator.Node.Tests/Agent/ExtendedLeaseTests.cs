using Orchestrator.Agent.Replicas;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Agent;

/// <summary>A standby's extension keeps only the replicas of its volumes running, and starts none.</summary>
public sealed class ExtendedLeaseTests
{
    private readonly List<(string, long)> _renewed = [];
    private readonly NodeLease _lease;
    private long _nowMs = 100_000;

    public ExtendedLeaseTests() =>
        _lease = new NodeLease(() => _nowMs, _ => { }) { RenewOne = (id, fromMs) => _renewed.Add((id, fromMs)) };

    [Fact]
    public void The_oldest_extension_of_a_replicas_volumes_counts()
    {
        _nowMs = 200_000;
        _lease.Extend(["shop_data"], 199_000);
        Assert.False(_lease.TryExtend(Replica("data", "log")));

        _lease.Extend(["shop_log"], 195_000);
        _lease.Extend(["shop_log"], 150_000);
        Assert.True(_lease.TryExtend(Replica("data", "log")));
        Assert.Equal([("r1", 195_000)], _renewed);

        _nowMs = 205_000;
        Assert.False(_lease.TryExtend(Replica("data", "log")));
    }

    [Fact]
    public void Other_replicas_still_end_and_no_new_one_starts()
    {
        _nowMs = 200_000;
        _lease.Extend(["shop_data"], _nowMs);

        Assert.False(_lease.TryExtend(Replica()));
        Assert.False(_lease.TryExtend(Replica("other")));
        Assert.False(_lease.TryTake(Replica("data").Spec, out _));
        Assert.Empty(_renewed);
    }

    [Fact]
    public void No_replica_with_a_standby_starts_during_a_shutdown()
    {
        _lease.Confirm(++_nowMs);
        Assert.True(_lease.TryTake(Replica("data").Spec, out _));

        _lease.Close();

        Assert.False(_lease.TryTake(Replica("data").Spec, out _));
        Assert.True(_lease.TryTake(Replica().Spec, out _));
    }

    private static Assignment Replica(params string[] volumes)
    {
        var mounts = volumes.Select(name => new MountSpec { Source = name, Standby = new StandbyPolicy() });
        var spec = new ServiceSpec
        {
            StableIdentity = volumes.Length == 0, FenceAfterMs = 10_000,
            Container = new ContainerSpec { Mounts = { mounts } },
        };
        return new Assignment { ReplicaId = "r1", Stack = "shop", Spec = spec };
    }
}
