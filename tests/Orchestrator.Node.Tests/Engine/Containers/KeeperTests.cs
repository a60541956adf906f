using System.Globalization;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Keeping;
using Orchestrator.Linux;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

/// <summary>Tests the keeper, the process that holds all containers. If it or an engine ends or is upgraded, no
/// container, log line or exit code is lost.</summary>
[AfterGate]
public sealed class KeeperTests
{
    private static readonly TimeSpan s_long = TimeSpan.FromSeconds(60);

    /// <summary>Writes "tick N" until the file /tmp/code has content, and ends with this exit code.</summary>
    private const string Ticking = "n=0; while [ ! -s /tmp/code ]; do n=$((n+1)); echo tick $n; sleep 0.3; done; exit $(cat /tmp/code)";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_upgrade_in_place_loses_nothing()
    {
        await using var lab = await EngineLab.OpenAsync();
        var containers = await StartAsync(lab, Scaled("ORC_UPGRADE_CONTAINERS", 100));
        var terminal = lab.Engine.Create(lab.Shell("read x; echo $x; exit 6", o => o with { Terminal = true, Input = ContainerInput.Open }));
        await using var client = await lab.Engine.AttachAsync(terminal, input: true, Stop);
        await lab.Engine.StartAsync(terminal);
        await client.WhenAttachedAsync(Stop);
        var keeper = lab.Engine.KeeperPid;
        var program = Program(keeper);
        lab.ReplaceRuntime();
        await lab.ReopenAsync();
        await Wait.UntilAsync(() => Program(keeper) != program);
        var found = containers.Select(c => lab.Engine.Find(c.Id)!).ToList();
        await EndInTurnAsync(found);
        Assert.Equal(keeper, lab.Engine.KeeperPid);
        foreach (var container in found)
            await AssertTicksAsync(container);
        // The client's connection to the terminal has survived the upgrade.
        await client.WriteAsync("held\n"u8.ToArray(), Stop);
        Assert.Equal(6, (await lab.Engine.Find(terminal.Id)!.Ended.WaitAsync(s_long, Stop)).ExitCode);
        Assert.Contains("held", await EngineLab.LogAsync(terminal), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_engine_starts_while_the_idle_keeper_of_its_predecessor_ends()
    {
        await using var lab = await EngineLab.OpenAsync();
        for (var i = 0; i < Scaled("ORC_IDLE_ENDS", 6); i++)
        {
            var keeper = lab.Engine.KeeperPid;
            lab.Engine.Dispose();
            var socket = Path.Combine(lab.Options.RuntimeRoot, KeeperProtocol.SocketName);
            Assert.True(SpinWait.SpinUntil(() => !File.Exists(socket), s_long));
            Assert.NotEqual(keeper, (await lab.ReopenAsync()).KeeperPid);
        }
    }

    /// <summary>The keeper's launcher processes end after a second without work. The next start may come at that
    /// moment.</summary>
    [Fact]
    public async Task A_start_that_comes_as_the_launchers_end_is_carried_out()
    {
        await using var lab = await EngineLab.OpenAsync();
        for (var late = 0; late < Scaled("ORC_IDLE_ENDS", 6); late++)
        {
            var container = await lab.StartAsync(lab.Shell("true"));
            var ended = Environment.TickCount64 + 999 + (late % 6);
            await container.Ended.WaitAsync(s_long, Stop);
            // The test waits for an exact time instead of a condition, so that the next start comes when the launchers
            // end.
            SpinWait.SpinUntil(() => Environment.TickCount64 >= ended);
        }
    }

    [Fact]
    public async Task A_killed_keeper_is_replaced_and_nothing_stops_or_is_lost()
    {
        await using var lab = await EngineLab.OpenAsync();
        var containers = await StartAsync(lab, 12);
        foreach (var container in containers)
            await EngineLab.SaysAsync(container, "tick 3");
        var pids = containers.Select(c => c.Record.Process).ToList();
        var keeper = lab.Engine.KeeperPid;
        KillAndAwait(keeper);
        await Wait.UntilAsync(() => lab.Engine.KeeperPid != keeper);
        Assert.Equal(pids, containers.Select(c => c.Record.Process));
        await EndInTurnAsync(containers, isKnown: KernelTellsEnds);
        foreach (var container in containers)
            await AssertTicksAsync(container);
    }

    [Fact]
    public async Task What_ends_while_no_keeper_is_there_has_its_true_exit_code_or_none()
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = (await StartAsync(lab, 1))[0];
        var keeper = lab.Engine.KeeperPid;
        lab.Engine.Dispose();
        KillAndAwait(keeper);
        using (var process = Processes.OpenPidFd(container.Record.Process!.Pid))
        {
            Tell(container, 7);
            Assert.True(Processes.WaitForExit(process, 10_000));
        }
        var exit = await (await lab.ReopenAsync()).Find(container.Id)!.Ended.WaitAsync(s_long, Stop);
        // The exit code is known only if the container's new parent process has not collected it yet.
        Assert.Contains((exit.ExitCode, exit.Error is null), new[] { (7, true), (-1, false) });
    }

    /// <summary>Engines end while containers start, end by themselves, are stopped or run commands. $ORC_ENGINE_ENDS
    /// sets the number of rounds.</summary>
    [Fact]
    public async Task Engines_that_end_at_any_moment_lose_no_container_and_no_exit_code()
    {
        await using var lab = await EngineLab.OpenAsync();
        var random = new Random(1);
        var polite = await StartPoliteAsync(lab);
        for (var round = 0; round < Scaled("ORC_ENGINE_ENDS", 5); round++)
        {
            var engine = lab.Engine;
            var stopped = polite.ConvertAll(c => engine.Find(c.Id)!);
            var options = Enumerable.Range(0, 8).Select(_ => lab.Shell($"exit {random.Next(1, 100)}")).ToList();
            var next = Enumerable.Range(0, 4).Select(_ => lab.Shell(Polite)).ToList();
            using var over = CancellationTokenSource.CreateLinkedTokenSource(Stop);
            // All starts are requested before the engine ends, because a killed engine could not request any later.
            var load = options.Concat(next).Select(o => engine.Create(o)).ToList().ConvertAll(engine.StartAsync);
            var hasEnded = false;
            load.AddRange(stopped.Skip(2).Select(c => ExecAsync(engine, c, () => hasEnded)));
            load.AddRange(stopped.Take(2).Select(c => c.StopAsync(s_long, over.Token)));
            await Task.Delay(random.Next(0, 60), Stop);
            hasEnded = true;
            engine = await lab.ReopenAsync();
            await over.CancelAsync();
            await Task.WhenAll(load.Select(l => l.ContinueWith(
                t => Assert.True(t.IsCompletedSuccessfully || t.IsCanceled || t.Exception!.InnerException is ContainerException, t.Exception?.ToString()),
                Stop, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default)).ToList());
            foreach (var option in options)
                await AssertEndsAsync(engine, option.Id, int.Parse(option.Command![2].Split(' ')[1], CultureInfo.InvariantCulture));
            foreach (var container in stopped)
                await AssertEndsAsync(engine, container.Id, PoliteCode, isStopped: true);
            polite = next.ConvertAll(o => engine.Find(o.Id)!);
            foreach (var container in polite)
                await StartAgainAsync(engine, container);
        }
    }

    private const int PoliteCode = 21;

    /// <summary>Ends with its own exit code after SIGTERM.</summary>
    private const string Polite = "trap 'exit 21' TERM; echo ready; while :; do sleep 1000 & wait; done";

    private static async Task<List<Container>> StartPoliteAsync(EngineLab lab) =>
        [.. await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => lab.StartAsync(lab.Shell(Polite))))];

    // An engine ends the commands of its predecessor, so a command may fail if the engine ends in the meantime.
    private static async Task ExecAsync(ContainerEngine engine, Container container, Func<bool> hasEnded)
    {
        await using var session = engine.Exec(container, new ExecOptions(["sh", "-c", "exit 9"]));
        var exitCode = await session.WaitAsync(Stop);
        Assert.True(exitCode == 9 || hasEnded(), $"exit code {exitCode}");
    }

    /// <summary>Waits for the container's start, or starts it if the last engine ended before it requested the
    /// start.</summary>
    private static async Task StartAgainAsync(ContainerEngine engine, Container container)
    {
        await container.AwaitStartAsync(Stop);
        if (container.State == ContainerState.Created)
            await engine.StartAsync(container);
    }

    private static async Task AssertEndsAsync(ContainerEngine engine, string id, int code, bool isStopped = false)
    {
        var container = engine.Find(id)!;
        await StartAgainAsync(engine, container);
        if (isStopped && !container.Ended.IsCompleted)
        {
            await EngineLab.SaysAsync(container, "ready");
            await container.StopAsync(s_long, Stop);
        }
        var exit = await container.Ended.WaitAsync(s_long, Stop);
        Assert.Equal((code, null), (exit.ExitCode, exit.Error));
        await engine.RemoveAsync(container);
    }

    [Fact]
    public async Task Starts_that_lie_unread_when_their_engine_ends_are_told_to_the_next_one()
    {
        await using var lab = await EngineLab.OpenAsync();
        var containers = Enumerable.Range(0, 8).Select(_ => lab.Engine.Create(lab.Shell("sleep 1000"))).ToList();
        List<string> listed;
        using (var keeper = Processes.OpenPidFd(lab.Engine.KeeperPid))
        {
            Processes.Signal(keeper, Signals.Stop);
            _ = containers.Select(lab.Engine.StartAsync).ToList();
            lab.Engine.Dispose();
            using var next = MessageSocket.Connect(Path.Combine(lab.Options.RuntimeRoot, KeeperProtocol.SocketName));
            MessageSocket.Send((int)next.DangerousGetHandle(), [(byte)MessageKind.Hello]);
            Processes.Signal(keeper, Signals.Continue);
            listed = Listed(next);
        }
        var engine = await lab.ReopenAsync();
        Assert.Equal(containers.Select(c => c.Id).Order(), listed.Order());
        await Wait.UntilAsync(() => containers.TrueForAll(c => engine.Find(c.Id)!.State == ContainerState.Running));
    }

    [Fact]
    public async Task A_start_that_the_keeper_was_never_asked_for_did_not_happen_and_can_be_asked_for_again()
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = lab.Engine.Create(lab.Shell("exit 3"));
        container.Become(container.Record with { State = ContainerState.Starting });
        var found = (await lab.ReopenAsync()).Find(container.Id)!;
        await found.AwaitStartAsync(Stop);
        Assert.Equal((ContainerState.Created, null), (found.State, found.Record.Exit));
        await lab.Engine.StartAsync(found);
        Assert.Equal(3, (await found.Ended.WaitAsync(s_long, Stop)).ExitCode);
    }

    [Fact]
    public async Task A_start_that_is_under_way_when_its_engine_ends_goes_on_under_the_next_one()
    {
        await using var lab = await EngineLab.OpenAsync();
        await lab.RunAsync(lab.Shell("true"));
        var options = lab.Shell(Ticking);
        var container = lab.Engine.Create(options);
        var launchers = Launchers(lab).Select(Processes.OpenPidFd).ToList();
        Container found;
        try
        {
            launchers.ForEach(l => Processes.Signal(l, Signals.Stop));
            var start = lab.Engine.StartAsync(container);
            found = (await lab.ReopenAsync()).Find(container.Id)!;
            Assert.Equal(ContainerState.Starting, found.State);
            await start.ContinueWith(_ => { }, Stop, TaskContinuationOptions.None, TaskScheduler.Default);
        }
        finally
        {
            launchers.ForEach(l => Processes.Signal(l, Signals.Continue));
            launchers.ForEach(l => l.Dispose());
        }
        await found.AwaitStartAsync(Stop);
        Assert.Equal(ContainerState.Running, found.State);
        Tell(found, 5);
        Assert.Equal(5, (await found.Ended.WaitAsync(s_long, Stop)).ExitCode);
        // The keeper's report about the first run must not count for the next run of the same container.
        var again = await lab.Engine.RenewAsync(found, options with { Command = ["sh", "-c", "exit 6"] });
        await lab.Engine.StartAsync(again);
        Assert.NotEqual(found.Record.Process, again.Record.Process);
        Assert.Equal(6, (await again.Ended.WaitAsync(s_long, Stop)).ExitCode);
    }

    private static IEnumerable<int> Launchers(EngineLab lab) =>
        File.ReadAllText($"/proc/{lab.Engine.KeeperPid}/task/{lab.Engine.KeeperPid}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(p => int.Parse(p, CultureInfo.InvariantCulture)).Where(p => File.ReadAllText($"/proc/{p}/cmdline").StartsWith("orc-runtime", StringComparison.Ordinal));

    private static List<string> Listed(SafeFileHandle control)
    {
        var listed = new List<string>();
        var buffer = new byte[KeeperProtocol.MessageMax];
        while (true)
        {
            var count = MessageSocket.Receive((int)control.DangerousGetHandle(), buffer, [], out _);
            var message = new MessageReader(buffer.AsSpan(0, count));
            if (message.Kind == MessageKind.Listed)
                return listed;
            if (message.Kind == MessageKind.Kept)
                listed.Add(RunningProcess.Read(message).Id);
        }
    }

    [Fact]
    public async Task A_container_that_crashes_again_and_again_does_not_make_the_keeper_grow()
    {
        await using var lab = await EngineLab.OpenAsync();
        await CrashAsync(lab, 50);
        var before = ResidentKilobytes(lab.Engine.KeeperPid);
        await CrashAsync(lab, Scaled("ORC_CRASHES", 200));
        TestContext.Current.TestOutputHelper?.WriteLine($"keeper {before} kB, then {ResidentKilobytes(lab.Engine.KeeperPid)} kB");
        Assert.InRange(ResidentKilobytes(lab.Engine.KeeperPid) - before, -4096, 512);
    }

    [Fact]
    public async Task A_disk_that_hangs_holds_up_neither_ends_nor_other_clients()
    {
        await using var lab = await EngineLab.OpenAsync();
        var stuck = await lab.StartAsync(lab.Shell("while [ ! -e /tmp/go ]; do sleep 0.02; done; echo lost; exit 3"));
        var other = await lab.StartAsync(lab.Shell("while [ ! -e /tmp/go ]; do sleep 0.02; done; echo seen; exit 5"));
        // Opening a FIFO without a reader blocks, as a write to a broken disk does.
        File.Delete(stuck.LogPath);
        FileSystem.MakeNode(stuck.LogPath, FileKind.Fifo, 0x180);
        await using var client = await lab.Engine.AttachAsync(other, input: false, Stop);
        await client.WhenAttachedAsync(Stop);
        Go(stuck);
        Assert.Equal(3, (await stuck.Ended.WaitAsync(s_long, Stop)).ExitCode);
        Go(other);
        Assert.Equal("seen\n"u8.ToArray(), (await client.ReadAsync(Stop))!.Value.Bytes.ToArray());
        Assert.Equal(5, (await other.Ended.WaitAsync(s_long, Stop)).ExitCode);
        // With a reader, the FIFO does not block any more, as if the disk worked again.
        using var reader = FileSystem.Open(stuck.LogPath, OpenFlags.ReadOnly | OpenFlags.NonBlocking);
        await Wait.UntilAsync(() =>
            File.Exists(other.LogPath) && File.ReadAllText(other.LogPath).Contains("seen", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Hundreds_of_containers_are_held_in_little_memory()
    {
        await using var lab = await EngineLab.OpenAsync();
        var count = Scaled("ORC_KEPT_CONTAINERS", 40);
        await Task.WhenAll(Enumerable.Range(0, count).Select(_ => Task.Run(() => lab.StartAsync(lab.Shell("echo up; exec sleep 1000")), Stop)));
        await Wait.UntilAsync(() =>
            lab.Engine.Containers.All(c => File.Exists(c.LogPath) && new FileInfo(c.LogPath).Length > 0));
        var rollup = File.ReadAllLines($"/proc/{lab.Engine.KeeperPid}/smaps_rollup").Where(l => l.StartsWith("Rss", StringComparison.Ordinal) || l.StartsWith('P'));
        TestContext.Current.TestOutputHelper?.WriteLine($"{count} containers: {string.Join(", ", rollup.Select(l => string.Join(' ', l.Split(' ', StringSplitOptions.RemoveEmptyEntries))))}, threads {Directory.GetDirectories($"/proc/{lab.Engine.KeeperPid}/task").Length}");
        Assert.InRange(ResidentKilobytes(lab.Engine.KeeperPid), 0, 6 * 1024);
        await Task.WhenAll(lab.Engine.Containers.Select(c => c.StopAsync(TimeSpan.Zero, Stop)));
    }

    /// <summary>$ORC_AT_ONCE sets the number of containers.</summary>
    [Fact]
    public async Task Many_at_once_run_end_with_their_codes_and_leave_nothing()
    {
        await using var lab = await EngineLab.OpenAsync();
        await lab.RunAsync(lab.Shell("true"));
        await lab.Engine.RemoveAsync(lab.Engine.Containers.Single());
        var keeper = lab.Engine.KeeperPid;
        var held = Directory.GetFiles($"/proc/{keeper}/fd").Length;
        var count = Scaled("ORC_AT_ONCE", 40);
        // The containers seldom start a process, because hundreds of busy shells would only test the speed of the
        // machine.
        const string waiting = "echo up; while [ ! -s /tmp/code ]; do sleep 3; done; exit $(cat /tmp/code)";
        var containers = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => Task.Run(() => lab.StartAsync(lab.Shell(waiting)), Stop)));
        Assert.All(containers, c => Assert.Equal(ContainerState.Running, c.State));
        Assert.Equal(count, containers.Select(c => new FileInfo($"/proc/{c.Record.Process!.Pid}/ns/net").LinkTarget).Distinct().Count());
        await EndInTurnAsync([.. containers]);
        foreach (var container in containers)
            Assert.Equal("up\n", await EngineLab.LogAsync(container));
        await Task.WhenAll(containers.Select(c => lab.Engine.RemoveAsync(c)));
        Assert.Equal(keeper, lab.Engine.KeeperPid);
        await Wait.UntilAsync(() => Directory.GetFiles($"/proc/{keeper}/fd").Length <= held);
        Assert.Empty(lab.LeftGroups);
        Assert.DoesNotContain(lab.Options.DataDirectory, File.ReadAllText("/proc/self/mountinfo"), StringComparison.Ordinal);
        Assert.Equal(["keeper.lock", "keeper.sock"], Directory.GetFileSystemEntries(lab.Options.RuntimeRoot).Select(f => Path.GetFileName(f)).Order());
    }

    private static async Task<List<Container>> StartAsync(EngineLab lab, int count) =>
        [.. await Task.WhenAll(Enumerable.Range(0, count).Select(_ => Task.Run(() => lab.StartAsync(lab.Shell(Ticking)), Stop)))];

    private static async Task EndInTurnAsync(List<Container> containers, bool isKnown = true)
    {
        for (var i = 0; i < containers.Count; i++)
            Tell(containers[i], i % 100 + 1);
        for (var i = 0; i < containers.Count; i++)
        {
            var exit = await containers[i].Ended.WaitAsync(s_long, Stop);
            Assert.Equal((isKnown ? i % 100 + 1 : -1, isKnown), (exit.ExitCode, exit.Error is null));
        }
    }

    // Checks that the log has every number from 1 on, once and in order.
    private static async Task AssertTicksAsync(Container container)
    {
        var lines = (await EngineLab.LogAsync(container)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(Enumerable.Range(1, lines.Length).Select(n => $"tick {n}"), lines);
    }

    private static async Task CrashAsync(EngineLab lab, int times)
    {
        for (var i = 0; i < times; i++)
        {
            await lab.RunAsync(lab.Shell("echo crash; exit 1"));
            await lab.Engine.RemoveAsync(lab.Engine.Containers.Single());
        }
    }

    private static void Tell(Container container, int code) =>
        File.WriteAllText($"/proc/{container.Record.Process!.Pid}/root/tmp/code", code.ToString(CultureInfo.InvariantCulture));

    private static void Go(Container container) => File.WriteAllText($"/proc/{container.Record.Process!.Pid}/root/tmp/go", "");

    private static void KillAndAwait(int pid)
    {
        using var pidFd = Processes.OpenPidFd(pid);
        Processes.Signal(pidFd, Signals.Kill);
        Assert.True(Processes.WaitForExit(pidFd, 10_000));
    }

    private static string Program(int pid) => ProcessImage.Identity($"/proc/{pid}/exe");

    private static long ResidentKilobytes(int pid) => long.Parse(
        File.ReadLines($"/proc/{pid}/status").First(l => l.StartsWith("VmRSS:", StringComparison.Ordinal))[6..^3], NumberStyles.AllowLeadingWhite, CultureInfo.InvariantCulture);

    /// <summary>The kernel reports the exit code of any process by PIDFD_INFO_EXIT since Linux 6.15.</summary>
    private static bool KernelTellsEnds => Environment.OSVersion.Version >= new Version(6, 15);

    private static int Scaled(string variable, int otherwise) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } value ? int.Parse(value, CultureInfo.InvariantCulture) : otherwise;
}
