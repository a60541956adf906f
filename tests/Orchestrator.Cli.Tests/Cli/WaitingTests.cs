using Google.Protobuf;
using Orchestrator.Cli.Waiting;
using Orchestrator.Model;
using Orchestrator.Model.Status;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class WaitingTests
{
    private static readonly WaitSoFar s_short = new(TimeSpan.FromSeconds(1), new Dictionary<string, int>()), s_long = s_short with { Waited = TimeSpan.FromMinutes(1) };

    [Fact]
    public void A_service_is_up_when_as_many_run_as_were_asked_for()
    {
        var progress = Of(s_short, running: 2, asked: 2, [Replica(1, ReplicaState.Running), Replica(2, ReplicaState.Running)]);
        Assert.Equal((Outcome.Up, "2/2 up"), (progress.Outcome, progress.Describe(withDetail: true)));
    }

    [Fact]
    public void A_service_of_no_replicas_is_up() => Assert.Equal(Outcome.Up, Of(s_short, 0, 0, []).Outcome);

    [Fact]
    public void Work_that_is_done_and_not_to_be_repeated_counts_as_up()
    {
        Assert.Equal(Outcome.Up, Of(s_short, 0, 1, [Replica(1, ReplicaState.Complete)], RestartCondition.OnFailure).Outcome);
        Assert.Equal(Outcome.Waiting, Of(s_short, 0, 1, [Replica(1, ReplicaState.Complete)], RestartCondition.Any).Outcome);
    }

    [Theory]
    [InlineData(ReplicaState.Complete, 86_400_000, Outcome.Up)]
    [InlineData(ReplicaState.Complete, 5_000, Outcome.Waiting)]
    [InlineData(ReplicaState.Failed, 86_400_000, Outcome.Waiting)]
    public void A_service_that_waits_for_its_next_run_is_up(ReplicaState last, long delayMs, Outcome outcome)
    {
        var next = Replica(1, ReplicaState.Pending, created: 2, failures: 1);
        (next.NodeId, next.NotBeforeMs) = ("", delayMs);
        var picture = Picture(1, 0, 1, [Replica(1, last), next]);
        picture.Services[0].Service.Spec.Restart.DelayMs = delayMs;

        Assert.Equal(outcome, ServiceProgress.Of(picture, s_long, new AppliedChange(0)).Single().Outcome);
    }

    [Fact]
    public void The_newest_replica_of_a_slot_speaks_for_it()
    {
        var progress = Of(s_short, 0, 1, [Replica(1, ReplicaState.Failed, created: 1), Replica(1, ReplicaState.Preparing, created: 2)]);
        Assert.Equal("0/1 running; web.1 preparing", progress.Describe(withDetail: true));
    }

    [Fact]
    public void What_is_not_restarted_has_failed_at_once_and_says_why()
    {
        var failed = Replica(1, ReplicaState.Failed);
        failed.Observed.ExitCode = 3;
        var progress = Of(s_short, 0, 1, [failed], RestartCondition.None);
        Assert.Equal((Outcome.Failed, "web.1 failed: exit code 3"), (progress.Outcome, progress.Detail));
    }

    [Fact]
    public void Crashes_and_a_lack_of_room_are_given_time_before_they_count_as_failure()
    {
        var crashing = Replica(1, ReplicaState.Starting, failures: 6);
        Assert.Equal((Outcome.Waiting, Outcome.Failed), (Of(s_short, 0, 1, [crashing]).Outcome, Of(s_long, 0, 1, [crashing]).Outcome));
        var homeless = Replica(1, ReplicaState.Pending);
        homeless.NodeId = "";
        homeless.Message = "no node: 3 lacks 4 TiB";
        Assert.Equal((Outcome.Waiting, Outcome.Failed), (Of(s_short, 0, 1, [homeless]).Outcome, Of(s_long, 0, 1, [homeless]).Outcome));
        homeless.Message = "waits for db: to be healthy";
        Assert.Equal(Outcome.Waiting, Of(s_long, 0, 1, [homeless]).Outcome);
    }

    [Fact]
    public void A_version_that_was_rolled_back_has_failed_and_says_why_by_the_replica_that_did()
    {
        var failed = Replica(2, ReplicaState.Failed);
        failed.SpecRevision = 9;
        var picture = Picture(12, 2, 2, [Replica(1, ReplicaState.Running), Replica(2, ReplicaState.Running), failed]);
        var service = picture.Services[0].Service;
        service.Version = 1;
        service.Rollout = new Rollout { RolledBack = 2, Message = "web.2 failed: exit code 1" };
        service.History.Add(new ServiceVersion { Version = 2, SpecRevision = 9, Message = "web.2 failed: exit code 1" });
        picture.Services[0].Serving = 2;
        var progress = ServiceProgress.Of(picture, s_short, new AppliedChange(9)).Single();
        Assert.Equal(2, progress.Serving);
        Assert.Equal((Outcome.Failed, "version 2 was rolled back to 1: web.2 failed: exit code 1"), (progress.Outcome, progress.Detail));
        Assert.Same(failed, progress.Culprit);
        service.Rollout.State = RolloutState.RolloutComplete;
        Assert.Equal(Outcome.Up, ServiceProgress.Of(picture, s_short, new AppliedChange(10)).Single().Outcome);
    }

    [Fact]
    public void Canaries_that_are_ready_wait_for_a_command()
    {
        var picture = Picture(12, 1, 3, [Replica(1, ReplicaState.Running)]);
        picture.Services[0].Service.Rollout = new Rollout { State = RolloutState.RolloutCanary, Message = "1 of 3 replicas run version 2" };
        var progress = ServiceProgress.Of(picture, s_short, new AppliedChange(9)).Single();
        Assert.Equal(
            (Outcome.AwaitsCommand, "1/3 up; 1 of 3 replicas run version 2; to continue the rollout, run "
                + "`orc rollout promote shop/web`"),
            (progress.Outcome, progress.Describe(withDetail: true)));
    }

    [Fact]
    public void Nobody_waits_for_the_rollout_of_a_stopped_service()
    {
        var picture = Picture(12, 0, 0, []);
        var service = picture.Services[0].Service;
        (service.Stopped, service.Rollout) = (true, new Rollout { WithoutTraffic = { service.SpecRevision } });

        var progress = ServiceProgress.Of(picture, s_short, new AppliedChange(9)).Single();

        Assert.Equal(Outcome.AwaitsCommand, progress.Outcome);
        Assert.Contains("stays stopped", progress.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void A_version_without_traffic_is_not_up_however_well_it_runs()
    {
        var picture = Picture(12, 1, 1, [Replica(1, ReplicaState.Running)]);
        var service = picture.Services[0].Service;
        service.Rollout = new Rollout { WithoutTraffic = { service.SpecRevision } };
        Assert.Equal(Outcome.Waiting, ServiceProgress.Of(picture, s_short, new AppliedChange(9)).Single().Outcome);
        service.Rollout.WithoutTraffic.Clear();
        Assert.Equal(Outcome.Up, ServiceProgress.Of(picture, s_short, new AppliedChange(9)).Single().Outcome);
    }

    [Fact]
    public async Task Apply_waits_until_all_is_up_and_shows_each_step_once()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Applied.Revision = 5;
        cluster.Pictures.Add(Picture(4, 1, 1, []));
        cluster.Pictures.Add(Picture(6, 0, 1, [Replica(1, ReplicaState.Preparing)]));
        cluster.Pictures.Add(Picture(7, 1, 1, [Replica(1, ReplicaState.Running)]));
        var (exitCode, output, error) = await cluster.OrcAsync(["apply", "-f", "-", "--settle", "10ms", "-n", "shop"], "services: { web: { image: x } }"u8.ToArray());
        Assert.Equal((0, ""), (exitCode, error));
        Assert.EndsWith("web: 1/1 up\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Apply_of_what_fails_is_exit_code_1_with_the_reason_and_the_last_lines_of_the_log()
    {
        await using var cluster = await FakeCluster.StartAsync();
        var failed = Replica(1, ReplicaState.Failed);
        failed.Observed.ExitCode = 3;
        cluster.Pictures.Add(Picture(6, 0, 1, [failed], RestartCondition.None));
        cluster.Lines.Add(new LogLine { ReplicaId = failed.Id, ReplicaName = "web.1", Text = ByteString.CopyFromUtf8("cannot open database") });
        var (exitCode, _, error) = await cluster.OrcAsync(["apply", "-f", "-", "-n", "shop"], "services: { web: { image: x } }"u8.ToArray());
        Assert.Equal(1, exitCode);
        Assert.Equal(
            """
            orc: service web does not start
            orc: web: 0/1 running; web.1 failed: exit code 3
                web.1 | cannot open database
            orc: shop/web is down
              to see its replicas:  orc ps -a shop

            """, error);
    }

    [Fact]
    public async Task Apply_gives_up_after_its_timeout_and_says_what_is_missing()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Pictures.Add(Picture(6, 0, 1, [Replica(1, ReplicaState.Preparing)]));
        var (exitCode, _, error) = await cluster.OrcAsync(["apply", "-f", "-", "-n", "shop", "--timeout", "3s"], "services: { web: { image: x } }"u8.ToArray());
        Assert.Equal(1, exitCode);
        Assert.Equal(
            """
            orc: stack shop is not up after 3 s
            orc: web: 0/1 running; web.1 preparing
            orc: shop/web is down
              to see its replicas:  orc ps -a shop

            """, error);
    }

    [Fact]
    public void A_job_is_done_when_its_replicas_have_ended_well()
    {
        Assert.Equal((Outcome.Working, "0/1 done; web.1 runs"), Told(OfJob(s_short, Replica(1, ReplicaState.Running))));
        Assert.Equal((Outcome.Working, "0/1 done; web.1 runs; 1 m so far"), Told(OfJob(s_long, Replica(1, ReplicaState.Running))));
        Assert.Equal((Outcome.Up, "1/1 done"), Told(OfJob(s_short, Replica(1, ReplicaState.Complete))));
    }

    [Fact]
    public void A_job_that_is_not_tried_again_has_failed()
    {
        var failed = Failed(1, exitCode: 3);
        Assert.Equal((Outcome.Failed, "0/1 done; web.1 failed: exit code 3"), Told(OfJob(s_short, new RestartPolicy { Condition = RestartCondition.None }, failed)));
        failed.FailuresInRow = 2;
        Assert.Equal(Outcome.Waiting, OfJob(s_short, new RestartPolicy { Condition = RestartCondition.OnFailure, MaxAttempts = 3 }, failed).Outcome);
        Assert.Equal(Outcome.Failed, OfJob(s_short, new RestartPolicy { Condition = RestartCondition.OnFailure, MaxAttempts = 2 }, failed).Outcome);
    }

    [Fact]
    public void A_job_that_fails_again_and_again_has_failed_and_shows_how()
    {
        var again = Replica(1, ReplicaState.Pending, created: 9, failures: 5);
        var progress = OfJob(s_long, Failed(1, exitCode: 3), again);
        Assert.Equal((Outcome.Failed, "0/1 done; web.1 failed: exit code 3; the cluster goes on trying"), Told(progress));
        Assert.Equal(ReplicaState.Failed, progress.Culprit!.State());
        again.FailuresInRow = 1;
        Assert.Equal(Outcome.Waiting, OfJob(s_long, Failed(1, exitCode: 3), again).Outcome);
        Assert.Equal(Outcome.Failed, OfJob(s_long with { Failures = new Dictionary<string, int> { ["web"] = 5 } }, Failed(1, exitCode: 3), again).Outcome);
    }

    [Fact]
    public void A_server_that_is_restarted_on_failure_only_is_up_when_it_runs_unless_another_service_waits_for_its_end()
    {
        var picture = Picture(1, 1, 1, [Replica(1, ReplicaState.Running)], RestartCondition.OnFailure);
        Assert.Equal(Outcome.Up, ServiceProgress.Of(picture, s_short, new AppliedChange(0)).Single().Outcome);
        var after = new Service { Id = "shop/app", Stack = "shop", Name = "app", Spec = new ServiceSpec { Name = "app", DependsOn = { new Dependency { Service = "web" } } } };
        picture.Services.Add(new ServiceStatus { Service = after, Asked = 1 });
        Assert.Equal([Outcome.Waiting, Outcome.Up], ServiceProgress.Of(picture, s_short, new AppliedChange(0)).Select(s => s.Outcome));
        after.Spec.DependsOn[0].Condition = DependencyCondition.ServiceCompletedSuccessfully;
        Assert.Equal([Outcome.Working, Outcome.Working], ServiceProgress.Of(picture, s_short, new AppliedChange(0)).Select(s => s.Outcome));
    }

    [Fact]
    public void A_job_with_a_schedule_is_not_waited_for()
    {
        var picture = Picture(1, 0, 0, [], RestartCondition.None);
        picture.Services[0].Service.Spec.Job = new JobSpec { Cron = new CronSpec { Schedule = "@hourly" } };
        Assert.Equal(Outcome.Up, ServiceProgress.Of(picture, s_short, new AppliedChange(0)).Single().Outcome);
    }

    [Fact]
    public void A_version_that_is_watched_is_not_up_yet()
    {
        var picture = Picture(12, 1, 1, [Replica(1, ReplicaState.Running)]);
        var service = picture.Services[0].Service;
        (service.Version, service.Rollout) = (2, new Rollout());
        Assert.Equal(Outcome.Up, ServiceProgress.Of(picture, s_short, new AppliedChange(9)).Single().Outcome);
        service.Spec.Update = new RolloutPolicy { MonitorMs = 10_000 };
        Assert.Equal((Outcome.Working, "1/1 running; version 2 is still being watched"), Told(ServiceProgress.Of(picture, s_short, new AppliedChange(9)).Single()));
        service.Rollout.State = RolloutState.RolloutComplete;
        Assert.Equal(Outcome.Up, ServiceProgress.Of(picture, s_short, new AppliedChange(9)).Single().Outcome);
    }

    [Fact]
    public void Whoever_replaces_what_was_applied_is_named()
    {
        var picture = Picture(12, 1, 1, [Replica(1, ReplicaState.Running)]);
        var service = picture.Services[0].Service;
        (service.Version, service.Spec.Name) = (2, "web");
        var change = new AppliedChange(9, new StackSpec { Services = { service.Spec.Clone() } });
        picture.StackRevision = 9;
        service.Spec.Replicas = 5;
        Assert.Equal(Outcome.Up, ServiceProgress.Of(picture, s_short, change).Single().Outcome);
        service.Spec.Container = new ContainerSpec { Image = "other" };
        service.Rollout = new Rollout { RolledBack = 3 };
        Assert.Equal(
            (Outcome.Replaced, "1/1 running; somebody has returned it to version 2 since, by `orc rollback`"),
            Told(ServiceProgress.Of(picture, s_short, change).Single()));
        picture.StackRevision = 11;
        Assert.Equal(
            (Outcome.Replaced, "1/1 running; another `orc apply` has changed it since; the cluster now has version 2"),
            Told(ServiceProgress.Of(picture, s_short, change).Single()));
        service.History.Add(new ServiceVersion { Version = 3, Spec = change.Spec!.Services[0], SpecRevision = 9, Message = "web.1 failed" });
        Assert.Equal((Outcome.Failed, "1/1 running; version 3 was rolled back to 2: web.1 failed"), Told(ServiceProgress.Of(picture, s_short, change).Single()));
        service.Removing = true;
        Assert.Equal(
            (Outcome.Replaced, "0/0 running; it was removed by another `orc apply`"),
            Told(ServiceProgress.Of(picture, s_short, change).Single()));
    }

    [Fact]
    public async Task Apply_shows_each_failure_of_a_job_and_waits_for_its_end()
    {
        await using var cluster = await FakeCluster.StartAsync();
        var failed = Failed(1, exitCode: 3);
        cluster.Pictures.Add(Job(Picture(6, 0, 1, [failed, Replica(1, ReplicaState.Pending, created: 2, failures: 1)])));
        cluster.Pictures.Add(Job(Picture(7, 0, 1, [failed, Replica(1, ReplicaState.Complete, created: 2, failures: 1)])));
        var (exitCode, output, error) = await cluster.OrcAsync(["apply", "-f", "-", "--settle", "10ms", "-n", "shop"], "services: { web: { image: x } }"u8.ToArray());
        Assert.Equal((0, "orc: web.1 failed: exit code 3; the cluster tries again\n"), (exitCode, error));
        Assert.EndsWith("web: 1/1 done\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_end_of_the_time_to_wait_is_no_failure_of_a_job_that_runs()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Pictures.Add(Job(Picture(6, 1, 1, [Replica(1, ReplicaState.Running)])));
        var (exitCode, _, error) = await cluster.OrcAsync(["apply", "-f", "-", "-n", "shop", "--timeout", "3s"], "services: { web: { image: x } }"u8.ToArray());
        Assert.Equal(
            (4, "orc: stack shop is not ready after 3 s, but nothing has failed, and the cluster continues to "
                + "deploy it\norc: web: 0/1 done; web.1 runs\n"),
            (exitCode, error));
    }

    [Fact]
    public async Task A_detached_apply_does_not_wait()
    {
        await using var cluster = await FakeCluster.StartAsync();
        Assert.Equal(0, (await cluster.OrcAsync(["apply", "-f", "-", "-n", "shop", "--detach"], "services: { web: { image: x } }"u8.ToArray())).ExitCode);
    }

    private static ServiceProgress Of(WaitSoFar waited, int running, int asked, Replica[] replicas, RestartCondition restart = RestartCondition.Any) =>
        ServiceProgress.Of(Picture(1, running, asked, replicas, restart), waited, new AppliedChange(0)).Single();

    private static ServiceProgress OfJob(WaitSoFar waited, params Replica[] replicas) => OfJob(waited, new RestartPolicy { Condition = RestartCondition.OnFailure }, replicas);

    private static ServiceProgress OfJob(WaitSoFar waited, RestartPolicy restart, params Replica[] replicas)
    {
        var picture = Job(Picture(1, 0, 1, replicas));
        picture.Services[0].Service.Spec.Restart = restart;
        return ServiceProgress.Of(picture, waited, new AppliedChange(0)).Single();
    }

    private static WatchStackResponse Job(WatchStackResponse picture)
    {
        picture.Services[0].Service.Spec.Job = new JobSpec();
        picture.Services[0].Service.Spec.Restart.Condition = RestartCondition.OnFailure;
        return picture;
    }

    private static (Outcome, string) Told(ServiceProgress progress) => (progress.Outcome, progress.Describe(withDetail: true));

    private static Replica Failed(int slot, int exitCode)
    {
        var replica = Replica(slot, ReplicaState.Failed);
        replica.Observed.ExitCode = exitCode;
        return replica;
    }

    private static WatchStackResponse Picture(ulong revision, int running, int asked, Replica[] replicas, RestartCondition restart = RestartCondition.Any) => new()
    {
        Exists = true,
        Revision = revision,
        Replicas = { replicas },
        Services =
        {
            new ServiceStatus
            {
                Service = new Service { Id = "shop/web", Stack = "shop", Name = "web", Spec = new ServiceSpec { Restart = new RestartPolicy { Condition = restart } } },
                Running = running,
                Asked = asked,
            },
        },
    };

    private static Replica Replica(int slot, ReplicaState state, ulong created = 1, int failures = 0) => new()
    {
        Id = $"r{slot}-{created}",
        ServiceId = "shop/web",
        Stack = "shop",
        Service = "web",
        Slot = slot,
        NodeId = "n1",
        CreatedRevision = created,
        FailuresInRow = failures,
        Observed = new Observed { State = state },
    };
}
