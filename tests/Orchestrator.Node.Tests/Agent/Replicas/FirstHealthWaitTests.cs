using Orchestrator.Agent.Replicas;
using Orchestrator.Local.Health;
using Orchestrator.Model;
using Xunit;
using Verdict = Orchestrator.Model.Health;

namespace Orchestrator.Tests.Agent.Replicas;

/// <summary>Runs a replica whose probes have the results that the test chooses.</summary>
public sealed class FirstHealthWaitTests
{
    public static TheoryData<string> Checks => ["healthcheck", "startup", "liveness", "readiness and liveness"];

    [Theory]
    [MemberData(nameof(Checks))]
    public async Task A_writer_runs_on_without_traffic_until_its_check_passes(string check)
    {
        await using var replica = new ProbedReplica(Spec(check, writes: true));

        await replica.FailAsync(times: 10);

        Assert.Equal((ReplicaState.Running, Verdict.Starting), (replica.Observed.State, replica.Observed.Health));
        Assert.Contains("refused", replica.Observed.Message, StringComparison.Ordinal);
        replica.Passes = _ => true;
        await replica.UntilAsync(observed => observed is { Health: Verdict.Healthy, Message: "" });
    }

    [Theory]
    [MemberData(nameof(Checks))]
    public async Task A_replica_without_data_is_stopped(string check)
    {
        await using var replica = new ProbedReplica(Spec(check, writes: false));

        await replica.UntilAsync(observed => observed.State == ReplicaState.Failed);
    }

    [Theory]
    [InlineData(Verdict.Starting, ReplicaState.Running)]
    [InlineData(Verdict.Healthy, ReplicaState.Failed)]
    public async Task A_restarted_agent_spares_only_a_writer_that_was_never_healthy(Verdict known, ReplicaState state)
    {
        await using var replica = new ProbedReplica(Spec("healthcheck", writes: true), known);

        await replica.FailAsync(times: 10);

        Assert.Equal(state, replica.Observed.State);
    }

    [Fact]
    public async Task A_liveness_probe_that_still_fails_stops_the_writer_once_it_was_ready()
    {
        await using var replica = new ProbedReplica(Spec("readiness and liveness", writes: true));
        await replica.FailAsync(times: 10);

        replica.Passes = kind => kind == ProbeKind.Readiness;

        await replica.UntilAsync(observed => observed.State == ReplicaState.Failed);
    }

    [Fact]
    public void A_changing_output_is_reported_once_a_minute()
    {
        var (time, reports) = (new ManualTime(), new List<Observed>());
        var wait = new FirstHealthWait(Spec("healthcheck", writes: true), () => new Observed(), reports.Add, time);

        for (var second = 0; second < 90; second++)
        {
            Assert.True(wait.Spares($"second {second}"));
            time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal(["second 0", "second 60"], reports.Select(report => report.Message.Split(": ")[^1]));
    }

    private static ServiceSpec Spec(string check, bool writes)
    {
        Probe? ProbeOf(string kind) => check.Contains(kind, StringComparison.Ordinal)
            ? new Probe { Tcp = 80, IntervalMs = 10, Failures = 2 } : null;
        var container = new ContainerSpec
        {
            Mounts = { new MountSpec { Source = "data", Target = "/data", ReadOnly = !writes } },
            Healthcheck = new Healthcheck { Test = { "CMD", "check" }, IntervalMs = 10, Retries = 2 },
            Probes = check == "healthcheck" ? null : new Probes
            {
                Startup = ProbeOf("startup"), Readiness = ProbeOf("readiness"), Liveness = ProbeOf("liveness"),
            },
        };
        return new ServiceSpec { Container = container };
    }
}
