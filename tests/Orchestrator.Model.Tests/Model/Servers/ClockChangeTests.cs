using CsCheck;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Model.Servers;

/// <summary>Tests what happens when the leader's clock is set forward or back by hours.</summary>
public sealed class ClockChangeTests
{
    private const long HourMs = 3_600_000;

    /// <summary>Restarts after back-off, deadlines of updates and the end of a drain must come after the same time as
    /// without the change.</summary>
    [Fact]
    [AfterGate]
    public void Everything_happens_at_the_moments_at_which_it_would_have_happened() =>
        Gen.Select(Gen.Int[0, 900], Gen.Int[-9, 48]).Seeded().Sample((step, hours) =>
        {
            Assert.Equal(Run(-1, 0), Run(step, hours * HourMs));
        }, iter: 20);

    [Theory]
    [InlineData(-5)]
    [InlineData(5)]
    public void A_schedule_goes_by_the_new_time(int hours)
    {
        var cluster = Begin();
        cluster.Do(Specs.Put(Specs.Stack("jobs", Specs.Service("tick", 1, "once").With(s =>
        {
            s.Restart = new() { Condition = RestartCondition.None };
            s.Job = new() { Cron = new() { Schedule = "*/10 * * * *" } };
        }))));
        cluster.Settle();
        cluster.SetClock(hours * HourMs);
        cluster.Settle();
        var runs = cluster.State.Services["jobs/tick"].Runs.Count;
        Assert.InRange(cluster.State.Services["jobs/tick"].Cron.NextMs, cluster.NowMs, cluster.NowMs + 600_000);
        for (var until = cluster.NowMs + 600_000; cluster.NowMs <= until;)
            cluster.Step();
        Assert.True(cluster.State.Services["jobs/tick"].LastRun > runs - 1);
        Assert.InRange(cluster.State.Services["jobs/tick"].Cron.LastMs, cluster.NowMs - 600_000, cluster.NowMs);
    }

    /// <summary>Times of day that were already handled do not run again when they come back. A job with an interval
    /// must go on at once instead.</summary>
    [Fact]
    public void An_interval_goes_on_when_the_clock_is_set_back_by_minutes()
    {
        var cluster = Begin();
        cluster.Do(Specs.Put(Specs.Stack("jobs", Specs.Service("tick", 1, "once").With(s =>
        {
            s.Restart = new() { Condition = RestartCondition.None };
            s.Job = new() { Cron = new() { Schedule = "@every 10s" } };
        }))));
        for (var step = 0; step < 300; step++)
            cluster.Step();
        cluster.SetClock(-300_000);
        var runs = cluster.State.Services["jobs/tick"].LastRun;
        for (var step = 0; step < 600; step++)
            cluster.Step();
        Assert.InRange(cluster.State.Services["jobs/tick"].LastRun - runs, 5, 6);
    }

    private static FakeCluster Begin()
    {
        var cluster = new FakeCluster();
        cluster.Sleep(1_000_000 * HourMs / 1000);
        foreach (var node in new[] { "a", "b", "c" })
            cluster.AddNode(node);
        return cluster;
    }

    private static List<string> Run(int setAt, long byMs)
    {
        var cluster = Begin();
        cluster.Do(Specs.Put(Stack("app")), Specs.Put(Specs.Stack("loop", Specs.Service("crash", 2, "bad"))));
        var seen = new List<string>();
        for (var step = 0; step < 1000; step++)
        {
            if (step == setAt)
                cluster.SetClock(byMs);
            if (step == 100)
                cluster.Do(Specs.Put(Stack("app2")));
            if (step == 300)
                cluster.Do(Specs.Put(Stack("stuck")));
            if (step == 500)
                cluster.Drain("a", deadlineMs: 20_000);
            cluster.Step();
            seen.Add($"{step}: {string.Join(' ', cluster.State.Replicas.Values.Select(r => $"{r.Service}.{r.Slot} {r.Spec.Container.Image} {r.NodeId} {r.State()}").Order(StringComparer.Ordinal))}");
        }
        return seen;
    }

    private static StackSpec Stack(string image) => Specs.Stack("shop", Specs.Service("web", 4, image).With(s =>
        s.Update = new() { MonitorMs = 5000, DelayMs = 1000, ProgressDeadlineMs = 15_000, FailureAction = FailureAction.Rollback }));
}
