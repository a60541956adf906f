using Orchestrator.Local.Health;
using Orchestrator.Model;
using Orchestrator.Oci;
using Xunit;
using Verdict = Orchestrator.Model.Health;

namespace Orchestrator.Tests.Agent.Health;

public sealed class ProbePlanTests
{
    private static readonly Probes s_all = new() { Startup = new() { Tcp = 80 }, Readiness = new() { Tcp = 80, Successes = 2 }, Liveness = new() { Tcp = 80 } };

    [Fact]
    public void A_health_check_is_startup_and_liveness_in_one_and_probes_take_its_place()
    {
        var spec = new ContainerSpec { Healthcheck = new() { Test = { "CMD", "true" } } };
        var plan = ProbePlan.Of(spec, null)!;
        Assert.Equal((plan.Startup, null, Verdict.Starting), (plan.Liveness, plan.Readiness, plan.First));
        spec.Probes = new() { Liveness = new() { Tcp = 80 } };
        plan = ProbePlan.Of(spec, new ExecutionParameters { Healthcheck = new() { Test = ["CMD", "false"] } })!;
        Assert.Equal((null, 80, Verdict.None), (plan.Startup, plan.Liveness!.Network!.Tcp, plan.First));
        var image = new ExecutionParameters { Healthcheck = new() { Test = ["CMD", "false"] } };
        Assert.Null(ProbePlan.Of(new ContainerSpec { Probes = new() }, image));
        Assert.Null(ProbePlan.Of(new ContainerSpec(), null));
    }

    [Fact]
    public void It_is_starting_until_it_was_ready_once_and_then_only_its_readiness_goes_back()
    {
        var plan = ProbePlan.Of(new ContainerSpec { Probes = s_all }, null)!;
        var observed = new Observed { State = ReplicaState.Running, Health = plan.First };
        Next(ProbeKind.Startup, true, "", Verdict.Starting, notReady: false, "");
        Next(ProbeKind.Readiness, false, "HTTP 503", Verdict.Starting, notReady: true, "HTTP 503");
        Next(ProbeKind.Readiness, true, "", Verdict.Healthy, notReady: false, "");
        Next(ProbeKind.Readiness, false, "HTTP 500", Verdict.Healthy, notReady: true, "HTTP 500");
        Next(ProbeKind.Readiness, true, "", Verdict.Healthy, notReady: false, "");
        Next(ProbeKind.Liveness, false, "refused", Verdict.Unhealthy, notReady: false, "refused");

        void Next(ProbeKind kind, bool good, string output, Verdict health, bool notReady, string message)
        {
            var before = observed;
            // The clock stands still, but each readiness result must get a later time than the one before.
            observed = plan.After(before, kind, good ? Verdict.Healthy : Verdict.Unhealthy, output, nowMs: 5);
            Assert.Equal((health, notReady, message), (observed.Health, observed.NotReady, observed.Message));
            Assert.Equal(kind == ProbeKind.Readiness, observed.ReadinessMs > before.ReadinessMs);
        }
    }

    [Fact]
    public void Liveness_alone_keeps_no_traffic_back()
    {
        var plan = ProbePlan.Of(new ContainerSpec { Probes = new() { Liveness = new() { Tcp = 80, InitialDelayMs = 60_000 } } }, null)!;
        var observed = new Observed { State = ReplicaState.Running, Health = plan.First };
        Assert.True(new Replica { Observed = observed }.IsServing());
        Assert.True(new Replica { Observed = plan.After(observed, ProbeKind.Liveness, Verdict.Healthy, "", 1) }.IsServing());
    }

    [Fact]
    public void Who_is_not_ready_is_asked_every_second_and_as_often_as_is_said_before_it_counts()
    {
        var check = ProbePlan.Of(new ContainerSpec { Probes = s_all }, null)!.Readiness!;
        var (progress, age) = (HealthProgress.Starting, TimeSpan.FromMinutes(1));
        Assert.Equal(Verdict.Starting, (progress = progress.After(true, check, age)).Health);
        Assert.Equal(Verdict.Healthy, (progress = progress.After(true, check, age)).Health);
        Assert.Equal(5, progress.Wait(check, age).TotalSeconds);
        for (var failure = 0; failure < check.Retries; failure++)
            progress = progress.After(false, check, age);
        Assert.Equal((Verdict.Unhealthy, 1), (progress.Health, progress.Wait(check, age).TotalSeconds));
        Assert.Equal(Verdict.Unhealthy, (progress = progress.After(true, check, age)).Health);
        Assert.Equal(Verdict.Unhealthy, (progress = progress.After(false, check, age)).Health);
        Assert.Equal(Verdict.Healthy, progress.After(true, check, age).After(true, check, age).Health);
    }

    [Fact]
    public void Nothing_is_asked_before_the_initial_delay_and_the_first_failures_after_it_do_not_count()
    {
        var check = HealthCheck.Of(new Probe { Tcp = 80, InitialDelayMs = 20_000, IntervalMs = 3000, Failures = 1 }, 0, 0);
        var progress = HealthProgress.Starting;
        Assert.Equal(20, progress.Wait(check, TimeSpan.Zero).TotalSeconds);
        progress = progress.After(false, check, TimeSpan.FromSeconds(20));
        Assert.Equal((Verdict.Starting, true), (progress.Health, progress.Wait(check, TimeSpan.FromSeconds(20)) < TimeSpan.FromSeconds(1)));
        Assert.Equal(Verdict.Unhealthy, progress.After(false, check, TimeSpan.FromSeconds(23)).Health);
    }
}
