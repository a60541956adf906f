using Orchestrator.Engine.Building;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Engine.Containers;
using Orchestrator.Linux.Cgroups;
using Xunit;

namespace Orchestrator.Tests.Engine.Building;

/// <summary>Tests that builds do not slow down other programs while all processors are busy.</summary>
[AfterGate]
public sealed class BuildPriorityTests
{
    // The copy of orcd beside the tests is always built together with them.
    private static readonly string s_program = Path.Combine(AppContext.BaseDirectory, "orcd");

    [Fact]
    public async Task A_step_runs_in_an_idle_cgroup_beside_that_of_the_containers()
    {
        await using var lab = await BuilderLab.OpenAsync();
        var cpu = CgroupLayout.Read().Find("cpu")!.Value.Hierarchy;
        var group = cpu.Directory("/" + lab.Engine.Options.IdleCgroupParent);
        Assert.Equal(
            Path.GetDirectoryName(cpu.Directory("/" + lab.Engine.Options.CgroupParent)), Path.GetDirectoryName(group));
        var seen = "";
        var caller = new TestCaller
        {
            Wrote = _ => seen = File.ReadAllText(group + "/cpu.idle")
                + string.Join('|', Directory.GetDirectories(group).Select(d => Path.GetFileName(d)[..6])),
        };
        await lab.BuildAsync("RUN echo started && sleep 0.5", caller);
        Assert.Equal("1\nbuild-", seen);
        await lab.RestartAsync();
        Assert.False(Directory.Exists(group));
    }

    [Theory]
    [InlineData(CpuShare.Idle, 0.01, true, CpuShare.Small)]
    [InlineData(CpuShare.Idle, 0.01, false, CpuShare.Idle)]
    [InlineData(CpuShare.Idle, 0.5, true, CpuShare.Idle)]
    [InlineData(CpuShare.Small, 0.01, true, CpuShare.Usual)]
    [InlineData(CpuShare.Small, 0.15, true, CpuShare.Small)]
    [InlineData(CpuShare.Usual, 0.5, true, CpuShare.Small)]
    public void Builds_get_a_share_if_the_processors_are_always_busy(
        CpuShare share, double part, bool isReady, CpuShare next) =>
        Assert.Equal(next, BuildPace.Next(share, part, isReady));

    // The first thread of this process is idle, because it only waits for the tests, which run in other threads.
    [Fact]
    public void A_process_is_ready_if_any_of_its_threads_is() =>
        Assert.True(BuildPace.IsReady(Environment.ProcessId));

    [Fact]
    public async Task A_large_layer_is_packed_by_another_process()
    {
        await using var lab = await BuilderLab.OpenAsync();
        const string steps = "RUN seq 1000000 > /numbers";
        var epoch = DateTimeOffset.UnixEpoch;
        var here = await lab.BuildAsync(steps, null, r => r with { SourceDateEpoch = epoch });
        using var other = await ImageBuilder.OpenAsync(
            lab.Images, lab.Engine.Engine, lab.Options with { HelperProgram = s_program });
        var request = new BuildRequest
        {
            Dockerfile = "FROM busybox:1\n" + steps, SourceDateEpoch = epoch, IgnoresCache = true,
        };
        var there = await other.BuildAsync(request, new TestCaller(), TestContext.Current.CancellationToken);
        Assert.Equal(here.ManifestDigest, there.ManifestDigest);
        var packing = CgroupLayout.Read().Find("cpu")!.Value.Hierarchy.Directory(
            $"/{lab.Engine.Options.IdleCgroupParent}/packing");
        Assert.True(Directory.Exists(packing));
    }

    [Fact]
    public void A_failure_of_the_other_process_has_its_reason()
    {
        if (!Environment.IsPrivilegedProcess)
            Assert.Skip("needs root");
        var group = $"/orc-test-{Guid.NewGuid():N}";
        var path = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        try
        {
            var error = Assert.Throws<InvalidDataException>(() => new PackingProcess(s_program, group)
                .Pack("/no/such/directory", path, TestContext.Current.CancellationToken));
            Assert.Contains("/no/such/directory", error.Message, StringComparison.Ordinal);
        }
        finally
        {
            // The process may still be ending, and the kernel removes no cgroup that has a process.
            Wait.Until(new Cgroup(CgroupLayout.Read(), group).Remove);
        }
    }
}
