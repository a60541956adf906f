using CsCheck;
using Orchestrator.Model;
using Orchestrator.Model.Autoscaling;
using Xunit;

namespace Orchestrator.Tests.Model.Autoscaling;

public sealed class AutoscalerTests
{
    private const long LookMs = 2000;

    [Theory]
    [InlineData(4, 4, 75, 4)] // within a tenth of the target
    [InlineData(4, 4, 64, 4)]
    [InlineData(4, 4, 100, 6)]
    [InlineData(4, 4, 700, 8)] // at most twice as many at once
    [InlineData(9, 9, 700, 10)]
    [InlineData(4, 2, 100, 4)] // two that just started take over work
    [InlineData(4, 2, 200, 6)]
    [InlineData(4, 0, 0, 4)]
    public void More_come_at_once(int replicas, int measured, int cpu, int expected) =>
        Assert.Equal(expected, Autoscaler.Decide(Service(replicas), new(cpu, null, measured), default, 100_000).Replicas);

    [Fact]
    public void Fewer_come_after_five_minutes_of_low_use_and_then_as_many_as_were_needed_at_most()
    {
        var (service, memory) = (Service(8), default(ScalingMemory));
        for (var now = 1000L; now < 1000 + Autoscaler.DownAfterMs; now += LookMs)
            Assert.Equal(8, Decide(now, now == 61_000 ? 50 : 10));
        Assert.Equal(6, Decide(1000 + Autoscaler.DownAfterMs, 10));
        // A single measurement of normal use restarts the five minutes.
        Assert.Equal(8, Decide(400_000, 10));
        Assert.Equal(8, Decide(500_000, 70));
        Assert.Equal(8, Decide(710_000, 10));
        Assert.Equal(2, Decide(710_000 + Autoscaler.DownAfterMs, 10));

        int Decide(long nowMs, int cpu)
        {
            (var replicas, memory) = Autoscaler.Decide(service, new(cpu, null, 8), memory, nowMs);
            return replicas;
        }
    }

    [Fact]
    public void What_is_missing_takes_no_replica_away() =>
        Gen.Select(Gen.Int[2, 10], Gen.Int[0, 10], Gen.Double[0, 70]).Seeded().Sample((replicas, missing, cpu) =>
        {
            var measured = Math.Max(0, replicas - missing);
            var (_, all) = Autoscaler.Decide(Service(replicas), new(cpu, null, replicas), default, 1000);
            var (_, some) = Autoscaler.Decide(Service(replicas), new(cpu, null, measured), default, 1000);
            Assert.True(some.LowSinceMs == 0 || some.Most >= Math.Max(all.Most, replicas - measured), $"{some} without, {all} with");
        });

    [Fact]
    public void Nothing_happens_during_an_update()
    {
        var service = Service(4);
        service.Rollout = new() { State = RolloutState.RolloutRunning };
        Assert.Equal((4, default), Autoscaler.Decide(service, new(700, null, 4), default, 100_000));
    }

    [Fact]
    public void The_greater_need_of_two_counts()
    {
        var service = Service(4);
        service.Spec.Autoscale.MemoryPercent = 50;
        Assert.Equal(8, Autoscaler.Decide(service, new(10, 100, 4), default, 100_000).Replicas);
        Assert.Equal(0, Autoscaler.Decide(service, new(10, null, 4), default, 100_000).Memory.LowSinceMs);
    }

    [Theory]
    [InlineData(100, 4)]
    [InlineData(150, 6)]
    [InlineData(900, 8)]
    public void Requests_a_second_count_like_the_rest(double requests, int expected)
    {
        var service = Service(4);
        service.Spec.Autoscale.RequestsPerSecond = 100;
        Assert.Equal(expected, Autoscaler.Decide(service, new(10, null, 4) { Requests = requests }, default, 100_000).Replicas);
    }

    /// <summary>With a constant load and a measurement error of 4 %, the service must reach the number of replicas that
    /// it needs, and keep it.</summary>
    [Fact]
    public void A_constant_load_comes_to_rest_within_the_bounds() =>
        Gen.Select(Gen.Int[1, 10], Gen.Double[0, 1200], Gen.Double[-0.04, 0.04].Array[50])
            .Seeded().Sample((start, load, errors) =>
            {
                var (service, memory, changes, direction) = (Service(Math.Clamp(start, 2, 10)), default(ScalingMemory), 0, 0);
                for (var look = 0; look < 2000; look++)
                {
                    var before = service.Spec.Replicas;
                    var use = load / before * (1 + errors[look * 7 % errors.Length]);
                    (service.Spec.Replicas, memory) = Autoscaler.Decide(service, new(use, null, before), memory, 100_000 + look * LookMs);
                    Assert.InRange(service.Spec.Replicas, 2, 10);
                    var turn = Math.Sign(service.Spec.Replicas - before);
                    changes += turn != 0 && turn != direction ? 1 : 0;
                    direction = turn != 0 ? turn : direction;
                }
                Assert.True(changes <= 1, $"{changes} changes of direction");
                var needed = load / 70;
                Assert.True(service.Spec.Replicas >= Math.Min(10, needed / 1.15) && service.Spec.Replicas <= Math.Max(2, Math.Ceiling(needed * 1.05)), $"{service.Spec.Replicas} for {needed:F2}");
            }, iter: 200);

    [Fact]
    public void Only_what_serves_for_a_while_is_measured_against_its_reservation_limit_or_one_core()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a");
        cluster.Do(Specs.Put(Specs.Stack("shop", Scaling("web", 3).Reserve(0.5, 100))));
        cluster.Settle();
        var (service, started) = (cluster.State.Services["shop/web"], cluster.State.Replicas.Values.Max(r => r.RunningMs));
        ServiceLoad Load(long atMs, long nowMs) => ServiceLoad.Of(cluster.State, service, id => new ReplicaUse(100_000_000, 50 << 20, atMs), nowMs);
        Assert.Equal(new ServiceLoad(null, null, 0), Load(started + ServiceLoad.WarmupMs - 1, started + ServiceLoad.WarmupMs));
        Assert.Equal(new ServiceLoad(20, 50, 3), Load(started + ServiceLoad.WarmupMs, started + ServiceLoad.WarmupMs));
        Assert.Equal(0, Load(started + ServiceLoad.WarmupMs, started + 10 * ServiceLoad.WarmupMs).Measured);
        cluster.SetReady(cluster.State.Replicas.Values.First(), false);
        Assert.Equal(2, Load(started + ServiceLoad.WarmupMs, started + ServiceLoad.WarmupMs).Measured);
    }

    [Fact]
    public void The_number_survives_the_same_file_and_an_undo_and_people_choose_within_the_bounds()
    {
        var cluster = new FakeCluster();
        cluster.AddNode("a");
        var spec = Specs.Stack("shop", Scaling("web", 3));
        cluster.Do(Specs.Put(spec));
        cluster.Settle();
        cluster.Do(Specs.Scale("shop/web", 7));
        Assert.Equal("service shop/web: replicas is 11; x-orc-autoscale keeps it within 2 to 10: change that in the file",
            cluster.Propose(Specs.Scale("shop/web", 11)).Refusal.Message);
        var plan = Orchestrator.Model.Stacks.StackPlan.Compute(cluster.State, spec);
        Assert.Equal("Unchanged", plan.Single(a => a.Kind == "service").Verb.ToString());
        cluster.Do(Specs.Put(spec));
        Assert.Equal(7, Replicas());
        cluster.Do(Specs.Put(Specs.Stack("shop", Scaling("web", 3).With(s => s.Container.Image = "next"))));
        cluster.Settle(patienceMs: 2000);
        cluster.Do(Specs.Scale("shop/web", 9));
        cluster.Do(new Operation { SteerRollout = new() { ServiceId = "shop/web", Verb = RolloutVerb.RolloutUndo } });
        Assert.Equal(("app", 9), (cluster.State.Services["shop/web"].Spec.Container.Image, Replicas()));
        cluster.Do(Specs.Put(Specs.Stack("shop", Scaling("web", 3).With(s => s.Autoscale.Max = 5))));
        Assert.Equal(5, Replicas());
        cluster.Do(Specs.Put(Specs.Stack("shop", Specs.Service("web", 3))));
        Assert.Equal(3, Replicas());

        int Replicas() => cluster.State.Services["shop/web"].Spec.Replicas;
    }

    private static ServiceSpec Scaling(string name, int replicas) =>
        Specs.Service(name, replicas).With(s => s.Autoscale = new() { Min = 2, Max = 10, CpuPercent = 70 });

    private static Service Service(int replicas) => new() { Id = "shop/web", Stack = "shop", Name = "web", Spec = Scaling("web", replicas) };
}
