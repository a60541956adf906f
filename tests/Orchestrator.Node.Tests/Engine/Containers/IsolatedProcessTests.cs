using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Linux;
using Xunit;
using static Orchestrator.Tests.Engine.Containers.IsolatedLab;

namespace Orchestrator.Tests.Engine.Containers;

/// <summary>The engine controls the processes of isolated containers like all others.</summary>
[AfterGate]
public sealed class IsolatedProcessTests
{
    private const string Polite = "trap 'echo bye; exit 7' TERM; echo up; while true; do sleep 0.1; done";

    [Fact]
    public async Task Programs_that_end_at_once_count_as_started()
    {
        await using var lab = await EngineLab.OpenAsync();

        var runs = await Task.WhenAll(
            Enumerable.Range(0, 50).Select(_ => lab.RunAsync(lab.At(IsolationLevel.User, "exit 5"))));

        Assert.All(runs, run => Assert.Equal(5, run.Exit.ExitCode));
    }

    [Theory, InlineData(IsolationLevel.User), InlineData(IsolationLevel.Sandbox)]
    public async Task Output_exit_codes_and_failed_starts_are_reported(IsolationLevel level)
    {
        await using var lab = await EngineLab.OpenAsync();
        var options = lab.At(level, "echo $(id -u; hostname; ulimit -n) >/dev/stderr; exit 3") with
        {
            User = "web",
            Hostname = "box",
            Ulimits = [new ResourceLimit("nofile", 500, 2000)],
        };

        var (exit, output) = await lab.RunAsync(options);
        var missing = await Assert.ThrowsAsync<ContainerException>(
            () => lab.StartAsync(lab.At(level) with { Command = ["missing"] }));

        Assert.Equal((3, "123 box 500\n"), (exit.ExitCode, output));
        Assert.Equal(127, StartFailure.ExitCode(missing.Message));
    }

    [Theory, InlineData(IsolationLevel.User), InlineData(IsolationLevel.Sandbox)]
    public async Task The_stop_signal_passes_an_init_and_a_terminal(IsolationLevel level)
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.At(level, "test -t 0 || exit; " + Polite) with
        {
            Init = true,
            Terminal = true,
        });
        await Wait.UntilAsync(async () => (await EngineLab.LogAsync(container)).Length > 0);

        Assert.Equal(7, (await container.StopAsync(Wait.Limit, Stop)).ExitCode);
    }

    [Theory, InlineData(IsolationLevel.User), InlineData(IsolationLevel.Sandbox)]
    public async Task An_owner_that_is_too_high_fails_for_the_program_and_for_commands(IsolationLevel level)
    {
        await using var lab = await EngineLab.OpenAsync();
        const string script = "touch /f; echo $(for id in 65535 :65535 65536 :100001 2147483647 4294967294; "
            + "do busybox chown $id /f 2>/dev/null; echo $?; done)";
        var container = await lab.StartAsync(lab.At(level, script + "; sleep 1000"));
        await Wait.UntilAsync(async () => (await EngineLab.LogAsync(container)).Length > 0);

        Assert.Equal("0 0 1 1 1 1\n", await EngineLab.LogAsync(container));
        Assert.Equal("0 0 1 1 1 1", await lab.AskAsync(container, script));
    }

    [Theory, InlineData("root", false), InlineData("web", true)]
    public async Task A_sandbox_gets_the_signals_that_gvisor_keeps_for_itself(string user, bool hasTerminal)
    {
        await using var lab = await EngineLab.OpenAsync();
        const string script = "trap 'echo 6' 6; trap 'echo 13' 13; trap 'exit 9' 37; " + Polite;
        var options = lab.At(IsolationLevel.Sandbox, script) with { User = user, Terminal = hasTerminal };
        var container = await lab.StartAsync(options with { StopSignal = "RTMIN+3", DropCapabilities = ["ALL"] });

        await HasSaidAsync("up");
        container.Signal(6);
        await HasSaidAsync("up 6");
        container.Signal(Signals.Pipe);
        await HasSaidAsync("up 6 13");

        Assert.Equal(9, (await container.StopAsync(Wait.Limit, Stop)).ExitCode);

        Task HasSaidAsync(string all) => Wait.UntilAsync(async () => Words(await EngineLab.LogAsync(container)) == all);
    }

    [Theory, InlineData(IsolationLevel.User), InlineData(IsolationLevel.Sandbox)]
    public async Task A_container_outlives_its_engine_and_its_keeper(IsolationLevel level)
    {
        await using var lab = await EngineLab.OpenAsync();
        var id = (await lab.StartAsync(lab.At(level, Polite))).Id;
        var container = (await lab.ReopenAsync()).Find(id)!;
        await EngineLab.SaysAsync(container, "up");
        var keeper = lab.Engine.KeeperPid;
        using (var process = Processes.OpenPidFd(keeper))
            Processes.Signal(process, Signals.Kill);
        await Wait.UntilAsync(() => lab.Engine.KeeperPid != keeper);

        Assert.Equal("here", await lab.AskAsync(container, "echo here"));
        await container.StopAsync(Wait.Limit, Stop);
        Assert.Equal("up\nbye\n", await EngineLab.LogAsync(container));
    }

    [Theory, InlineData(IsolationLevel.User), InlineData(IsolationLevel.Sandbox)]
    public async Task The_end_of_a_lease_leaves_no_process(IsolationLevel level)
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = lab.Engine.Create(lab.At(level));

        await lab.Engine.StartAsync(container, new ContainerLease(2000, BootClock.NowMs));

        Assert.Equal(137, (await container.EndAsync()).ExitCode);
        Assert.Empty(lab.Engine.CgroupOf(container).Processes);
    }

    [Theory, InlineData(IsolationLevel.User), InlineData(IsolationLevel.Sandbox)]
    public async Task The_memory_limit_ends_a_program(IsolationLevel level)
    {
        await using var lab = await EngineLab.OpenAsync();
        var options = lab.At(level, "exec dd if=/dev/zero of=/dev/null bs=400M count=1");

        var (exit, _) = await lab.RunAsync(options with { Limits = new ContainerLimits(0, 100 << 20, 5) });

        Assert.Equal((137, true), (exit.ExitCode, exit.OomKilled));
    }

    [Theory, InlineData(IsolationLevel.User), InlineData(IsolationLevel.Sandbox)]
    public async Task Commands_have_their_user_variables_terminal_and_exit_code(IsolationLevel level)
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.At(level));
        var command = new ExecOptions(["sh", "-c", "test -t 0; echo $? $(id -u) $A $PWD >/dev/stdout; exit 4"])
        {
            User = "web", WorkingDirectory = "/etc", Environment = new Dictionary<string, string> { ["A"] = "b" },
        };

        Assert.Equal((4, "1 123 b /etc"), await lab.ExecAsync(container, command));
        Assert.Equal((4, "0 123 b /etc"), await lab.ExecAsync(container, command with { Tty = true }));
        Assert.Equal(127, (await lab.ExecAsync(container, new ExecOptions(["missing"]))).Code);
        Assert.Throws<ContainerException>(() => lab.Engine.Exec(container, command with { IsPrivileged = true }));
    }

    [Theory, InlineData(IsolationLevel.User), InlineData(IsolationLevel.Sandbox)]
    public async Task A_command_gets_signals_and_ends_with_its_session(IsolationLevel level)
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.At(level));
        const string script = "trap 'echo got' TERM; sleep 777 & echo up; while true; do sleep 0.1; done";

        await using (var session = lab.Engine.Exec(container, new ExecOptions(["sh", "-c", script])))
        {
            using var output = new StreamReader(session.Output);
            Assert.Equal("up", await output.ReadLineAsync(Stop));
            Assert.NotEqual("0", await lab.AskAsync(container, "ps | grep -c 'sleep 77[7]'"));
            session.Signal(Signals.Terminate);
            Assert.Equal("got", await output.ReadLineAsync(Stop).AsTask().WaitAsync(Wait.Limit, Stop));
        }

        await Wait.UntilAsync(async () => await lab.AskAsync(container, "ps | grep -c 'sleep 77[7]'") == "0");
    }
}
