using Google.Protobuf;
using Orchestrator.Model;
using Xunit;

namespace Orchestrator.Tests.Cli;

public sealed class JobCommandTests : IAsyncLifetime
{
    private FakeCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_run_in_the_cluster_shows_its_output_and_ends_with_its_code()
    {
        Ends(RunState.RunFailed, "exit code 7", 7);
        var (exitCode, output, error) = await _cluster.OrcAsync(["run", "--cluster", "--rm", "--constraint", "node.labels.disk==ssd", "--reserve-memory", "64m", "-e", "A=1", "reg/team/tool:2", "say", "--loud"]);
        Assert.Equal((7, "hello\n", ""), (exitCode, output, error));
        var start = Assert.Single(_cluster.Requests.OfType<StartRunRequest>());
        Assert.Equal(("tool", "reg/team/tool:2", "say --loud", 64L << 20), (start.Spec.Name, start.Spec.Container.Image, string.Join(' ', start.Spec.Container.Command), start.Spec.Reservations.MemoryBytes));
        Assert.Equal("node.labels.disk==ssd", Assert.Single(start.Spec.Constraints));
        Assert.Equal("run/tool@r1", Assert.Single(_cluster.Requests.OfType<RemoveServiceRequest>()).Service);
    }

    [Fact]
    public async Task A_run_of_a_service_says_only_what_is_its_own()
    {
        Ends(RunState.RunSucceeded, "", 0);
        Assert.Equal(0, (await _cluster.OrcAsync(["run", "--service", "shop/web", "migrate", "--all"])).ExitCode);
        var start = Assert.Single(_cluster.Requests.OfType<StartRunRequest>());
        Assert.Equal(("shop/web", "", "migrate --all"), (start.Service, start.Spec.Container.Image, string.Join(' ', start.Spec.Container.Command)));
        Assert.Empty(_cluster.Requests.OfType<RemoveServiceRequest>());
    }

    [Theory]
    [InlineData("--rm", "", true), InlineData("--rm true", "true", true), InlineData("--rm=false", "", false)]
    public async Task A_run_of_a_service_needs_no_command(string words, string command, bool removes)
    {
        Ends(RunState.RunSucceeded, "", 0);

        var result = await _cluster.OrcAsync(["run", "--service", "shop/web", .. words.Split(' ')]);

        var start = Assert.Single(_cluster.Requests.OfType<StartRunRequest>());
        Assert.Equal((0, removes), (result.ExitCode, start.Remove));
        Assert.Equal(command, string.Join(' ', start.Spec.Container.Command));
    }

    [Fact]
    public async Task A_run_without_a_service_needs_an_image() =>
        Assert.Equal(2, (await _cluster.OrcAsync(["run", "--cluster"])).ExitCode);

    [Fact]
    public async Task What_never_began_says_why()
    {
        Ends(RunState.RunFailed, "no such image", 0);
        _cluster.Run.Replicas[0].Observed = new Observed { State = ReplicaState.Rejected };
        var (exitCode, _, error) = await _cluster.OrcAsync(["service", "run", "backup"]);
        Assert.Equal((125, "orc: run/tool@r1: no such image\n"), (exitCode, error));
        Assert.Null(Assert.Single(_cluster.Requests.OfType<StartRunRequest>()).Spec);
    }

    [Theory]
    [InlineData("-dit")]
    [InlineData("-p=80:80")]
    [InlineData("--restart=always")]
    [InlineData("--network=container:x")]
    public async Task What_a_run_in_the_cluster_cannot_have_is_refused(string option) =>
        Assert.Equal(2, (await _cluster.OrcAsync(["run", "--cluster", option, "tool"])).ExitCode);

    [Fact]
    public async Task Lists_tell_of_the_next_run_and_the_last()
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var spec = new ServiceSpec { Name = "backup", Replicas = 1, Container = new() { Image = "tool" }, Job = new() { Cron = new() { Schedule = "@hourly" } } };
        Add(new Service { Id = "shop/backup", Stack = "shop", Name = "backup", Spec = spec, Runs = { "shop/backup@1" }, Cron = new() { NextMs = now + 239_000 } });
        Add(new Service { Id = "shop/backup@1", Stack = "shop", Name = "backup@1", Spec = new() { Container = new() }, Run = new() { ServiceId = "shop/backup", State = RunState.RunSucceeded, FinishedMs = now - 600_500 } });
        const string words = "next in 3 m; last succeeded 10 m ago";
        var listed = (await _cluster.OrcAsync(["service", "ls"])).Output.TrimEnd().Split('\n');
        Assert.Equal(2, listed.Length);
        Assert.EndsWith(words, listed[1], StringComparison.Ordinal);
        Assert.EndsWith(words, (await _cluster.OrcAsync(["ps"])).Output.TrimEnd(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(6, "next in 0 s; last succeeded 6 h ago")]
    [InlineData(-6, "next in 6 h; last succeeded 0 s ago")]
    public async Task With_another_clock_than_the_leaders_no_ended_run_is_said_to_come(int hoursAhead, string words)
    {
        var now = DateTimeOffset.UtcNow.AddHours(-hoursAhead).ToUnixTimeMilliseconds();
        var spec = new ServiceSpec { Name = "backup", Replicas = 1, Container = new() { Image = "tool" }, Job = new() { Cron = new() { Schedule = "@hourly" } } };
        Add(new Service { Id = "shop/backup", Stack = "shop", Name = "backup", Spec = spec, Runs = { "shop/backup@1" }, Cron = new() { NextMs = now + 20_000 } });
        Add(new Service { Id = "shop/backup@1", Stack = "shop", Name = "backup@1", Spec = new() { Container = new() }, Run = new() { ServiceId = "shop/backup", State = RunState.RunSucceeded, FinishedMs = now - 20_000 } });
        Assert.EndsWith(words, (await _cluster.OrcAsync(["service", "ls"])).Output.TrimEnd(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_run_whose_output_has_a_gap_does_not_succeed()
    {
        Ends(RunState.RunSucceeded, "", 0);
        _cluster.Lines[0].FollowsGap = true;

        var result = await _cluster.OrcAsync(["run", "--cluster", "tool"]);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("its output may be incomplete", result.Error);
    }

    [Fact]
    public async Task A_run_that_has_started_does_not_end_like_one_that_has_not()
    {
        Ends(RunState.RunFailed, "stopped: it ran longer than 3 s", 0);

        Assert.Equal(1, (await _cluster.OrcAsync(["run", "--cluster", "tool"])).ExitCode);
    }

    [Theory, InlineData(RunState.RunFailed, 7, 7), InlineData(RunState.RunSucceeded, 0, 1)]
    public async Task A_run_whose_log_is_denied_does_not_count_as_never_started(RunState state, int code, int expected)
    {
        Ends(state, "", code);
        (_cluster.LogBreaks, _cluster.LogFailure) = (1, Grpc.Core.StatusCode.PermissionDenied);

        var (exitCode, _, error) = await _cluster.OrcAsync(["run", "--cluster", "tool", "migrate"]);

        Assert.Equal(expected, exitCode);
        Assert.Contains("has started", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_job_of_a_stopped_stack_has_no_next_run()
    {
        var spec = new ServiceSpec { Replicas = 1, Job = new JobSpec { Cron = new CronSpec { Schedule = "@hourly" } } };
        Add(new Service { Id = "shop/backup", Stack = "shop", Name = "backup", Spec = spec, Stopped = true });

        var listed = await _cluster.OrcAsync(["ps"]);

        Assert.EndsWith("suspended, as its stack is stopped", listed.Output.TrimEnd(), StringComparison.Ordinal);
    }

    private void Add(Service service) => _cluster.Services.Add(new ServiceStatus { Service = service });

    private void Ends(RunState state, string message, int exitCode)
    {
        _cluster.Lines.Add(new LogLine { ReplicaId = "a", ReplicaName = "tool@r1.1", TimeNs = 1, Text = ByteString.CopyFromUtf8("hello") });
        _cluster.Run = new WatchRunResponse
        {
            Run = new Service { Id = "run/tool@r1", Spec = new() { Replicas = 1 }, Run = new() { State = state, Message = message, ExitCode = exitCode } },
            Replicas = { new Replica { Id = "a", NodeId = "n", Observed = new() { State = ReplicaState.Complete, StartedMs = 1 } } },
        };
    }
}
