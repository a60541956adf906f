using System.Diagnostics;
using System.Globalization;
using System.Text;
using Orchestrator.Engine.Building;
using Orchestrator.Engine.Building.Preempting;
using Orchestrator.Engine.Containers;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Tests.Engine.Containers;
using Xunit;

namespace Orchestrator.Tests.Engine.Building;

/// <summary>Tests the timers that interrupt builds for services. A benchmark measures their effect.</summary>
[AfterGate]
public sealed class PreemptionTests
{
    private static readonly string s_program = Path.Combine(AppContext.BaseDirectory, "orcd");

    [Theory]
    [InlineData(0, new[] { 0, 1, 4, 5 }, 0)]
    [InlineData(0.1, new[] { 0, 1, 4, 5 }, 100)]
    [InlineData(0.3, new[] { 1, 4, 5 }, 30)]
    [InlineData(1.2, new[] { 1, 4, 5 }, 30)]
    [InlineData(2, new[] { 4, 5 }, 30)]
    [InlineData(9, new[] { 5 }, 30)]
    public void Builds_leave_services_the_processors_that_they_use(double load, int[] expected, int microseconds)
    {
        var plan = PreemptionPlan.For(load, BuildProcessors.Parse("0-1,4,5\n"));
        Assert.Equal(expected, plan.Processors);
        Assert.Equal(microseconds, plan.Interval.TotalMicroseconds);
    }

    [Fact]
    public void The_load_is_the_difference_of_two_samples()
    {
        var (before, now) = (Sample(1000, 500, 700, 800), Sample(1100, 650, 790, 810, 0));
        Assert.Equal(1.5, now.ServiceLoadSince(before));
        // The last processor has just come online.
        Assert.Equal([1], now.Idle.Keys.Where(p => now.WasBusySince(before, p)));
    }

    [Fact]
    public async Task Steps_and_the_packer_are_confined_and_released()
    {
        await using var lab = await EngineLab.OpenAsync();
        var (packing, timers) = (GroupIn(lab, "packing"), GroupIn(lab, "timers"));
        packing.Create();
        timers.Create();
        var processors = new BuildProcessors(CgroupLayout.Read(), "/" + lab.Options.IdleCgroupParent);
        var all = processors.ReadAll()!;
        var ofTimers = Cpus(timers);
        processors.Confine([all[^1]]);
        Assert.Equal(($"{all[^1]}\n", ofTimers), (Cpus(packing), Cpus(timers)));
        processors.Confine(all);
        Assert.Equal(all, BuildProcessors.Parse(Cpus(packing)));
    }

    [Fact]
    public void Idle_times_include_the_waits_for_disks()
    {
        var times = Processors.ParseIdleTimes(
            "cpu  9 9 9 9 9 0 0 0 0 0\ncpu0 1 2 3 40 5 6 7 8 0 0\ncpu12 0 0 0 7 0 0 0 0 0 0\nintr 5 0\nctxt 3\n");
        Assert.Equal([(0, 450), (12, 70)], times.Select(t => (t.Key, t.Value.TotalMilliseconds)).Order());
    }

    [Theory]
    [InlineData(0, 30)]
    [InlineData(10, 30)]
    [InlineData(400, 800)]
    [InlineData(2_000_000, 10_000)]
    public void A_timer_sleeps_longer_where_wake_ups_are_slow(int cost, int sleep) => Assert.Equal(
        sleep,
        PreemptionTimer.SleepFor(TimeSpan.FromMicroseconds(30), TimeSpan.FromMicroseconds(cost)).TotalMicroseconds);

    [Fact]
    public async Task A_timer_wakes_up_on_its_processor()
    {
        var allowed = Field("/proc/self", "Cpus_allowed_list").Split(',', '-')[^1];
        var timer = new PreemptionTimer(int.Parse(allowed, CultureInfo.InvariantCulture));
        var thread = "";
        await Wait.UntilAsync(() => (thread = FindThread("self", $"preempt-{allowed}")) is not null);
        timer.SetInterval(TimeSpan.FromMicroseconds(100));
        try
        {
            await Wait.UntilAsync(() => WakeUps(thread!) > 200);
            Assert.Equal(allowed, Field(thread!, "Cpus_allowed_list"));
        }
        finally
        {
            timer.SetInterval(TimeSpan.Zero);
        }
    }

    [Fact]
    public async Task The_timers_outrank_the_steps_and_end_with_the_build()
    {
        await using var lab = await BuilderLab.OpenAsync();
        await lab.Engine.StartAsync(lab.Engine.Shell("sleep 600"));
        using var builder = await ImageBuilder.OpenAsync(
            lab.Images, lab.Engine.Engine, lab.Options with { HelperProgram = s_program });
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        var build = builder.BuildAsync(
            new BuildRequest { Dockerfile = "FROM busybox:1\nRUN sleep 600" }, new TestCaller(), stop.Token);
        var timers = GroupIn(lab.Engine, "timers");
        var builds = Path.GetDirectoryName(timers.DirectoryOf("cpu"))!;
        try
        {
            await Wait.UntilAsync(() => timers.Processes().Count > 0);
            await Wait.UntilAsync(() =>
                Directory.GetDirectories(builds, "build-*").Any(d => File.ReadAllText(d + "/cpu.idle") == "1\n"));
            Assert.Equal("0\n", FileSystem.ReadText(timers.FilePath("cpu", "cpu.idle")!));
        }
        finally
        {
            await stop.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => build);
        }
        await Wait.UntilAsync(() => timers.Processes().Count == 0);
    }

    [Fact]
    public async Task The_process_ends_when_the_agent_is_gone()
    {
        await using var lab = await EngineLab.OpenAsync();
        using var process = StartProcess(lab);
        try
        {
            await Wait.UntilAsync(() => GroupIn(lab, "timers").Processes().Contains(process.Id));
            process.StandardInput.Close();
            await Wait.UntilAsync(() => process.HasExited);
            Assert.Equal(0, process.ExitCode);
        }
        finally
        {
            process.Kill();
        }
    }

    [Fact]
    public async Task Builds_are_confined_and_interrupted_only_while_a_service_works()
    {
        await using var lab = await EngineLab.OpenAsync();
        var packing = GroupIn(lab, "packing");
        packing.Create();
        var processors = new BuildProcessors(CgroupLayout.Read(), lab.Engine.IdleGroup.Path);
        var all = processors.ReadAll()!;
        Assert.SkipWhen(all.Count < 2, "needs two processors");
        int Allowed() => BuildProcessors.Parse(Cpus(packing)).Count;
        processors.Confine([all[0]]);
        var service = await lab.StartAsync(
            lab.Shell("while :; do :; done", o => o with { Limits = new() { CpusetCpus = $"{all[^1]}" } }));
        using var process = StartProcess(lab);
        try
        {
            // Builds with the usual share may use all processors.
            await Wait.UntilAsync(() => Allowed() == all.Count);
            lab.Engine.IdleGroup.SetShare(CpuShare.Idle);
            await Wait.UntilAsync(() => Allowed() == all.Count - 1);
            await Wait.UntilAsync(() =>
                FindThread($"{process.Id}", $"preempt-{all[^1]}") is { } timer && WakeUps(timer) > 50);
            await lab.Engine.RemoveAsync(service);
            await Wait.UntilAsync(() => Allowed() == all.Count);
        }
        finally
        {
            lab.Engine.IdleGroup.SetShare(CpuShare.Usual);
            process.Kill();
        }
    }

    private static Process StartProcess(EngineLab lab)
    {
        var (builds, services) = (lab.Engine.IdleGroup.Path, lab.Engine.CgroupPath);
        // An existing cgroup keeps its usual share, so the process also starts fast on a busy machine.
        new Cgroup(CgroupLayout.Read(), builds).Create();
        return Process.Start(new ProcessStartInfo(s_program, [PreemptionProcess.Command, builds, services])
        {
            RedirectStandardInput = true,
        })!;
    }

    private static string Cpus(Cgroup group) => File.ReadAllText(group.FilePath("cpuset", "cpuset.cpus")!);

    private static long WakeUps(string thread) =>
        long.Parse(Field(thread, "voluntary_ctxt_switches"), CultureInfo.InvariantCulture);

    private static Cgroup GroupIn(EngineLab lab, string name) =>
        new(CgroupLayout.Read(), $"/{lab.Options.IdleCgroupParent}/{name}");

    private static LoadSample Sample(int at, int services, params int[] idle) => new(
        TimeSpan.FromMilliseconds(at), TimeSpan.FromMilliseconds(services),
        idle.Index().ToDictionary(i => i.Index, i => TimeSpan.FromMilliseconds(i.Item)));

    private static string? FindThread(string process, string name) =>
        Directory.GetDirectories($"/proc/{process}/task").FirstOrDefault(task =>
        {
            Span<byte> text = stackalloc byte[16];
            return Encoding.ASCII.GetString(text[..FileSystem.ReadBeginning(task + "/comm", text)]) == name + "\n";
        });

    private static string Field(string task, string name) => File.ReadLines(task + "/status")
        .Single(line => line.StartsWith(name + ":", StringComparison.Ordinal)).Split('\t')[1];
}
