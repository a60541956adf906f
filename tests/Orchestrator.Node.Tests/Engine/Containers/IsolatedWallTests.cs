using Orchestrator.Engine;
using Orchestrator.Engine.Containers;
using Orchestrator.Linux;
using Xunit;
using static Orchestrator.Tests.Engine.Containers.IsolatedLab;

namespace Orchestrator.Tests.Engine.Containers;

/// <summary>What the host sees of an isolated container, and what the container sees of the host.</summary>
[AfterGate]
public sealed class IsolatedWallTests
{
    [Theory, InlineData(IsolationLevel.User), InlineData(IsolationLevel.Sandbox)]
    public async Task The_host_sees_only_ids_of_the_range_and_capabilities_of_its_namespace(IsolationLevel level)
    {
        await using var lab = await EngineLab.OpenAsync();
        var container = await lab.StartAsync(lab.At(level));

        Assert.Equal("0", await lab.AskAsync(container, "id -u"));
        Assert.InRange(container.Ids.First, FreeIds.Lowest, (uint)int.MaxValue);
        Assert.NotEmpty(lab.Engine.CgroupOf(container).Processes);
        Assert.All(lab.Engine.CgroupOf(container).Processes, pid =>
        {
            var ids = File.ReadLines($"/proc/{pid}/status").Where(line => line.Split(':')[0] is "Uid" or "Gid");
            Assert.Equal([$"{container.Ids.First}"], ids.SelectMany(line => line.Split('\t').Skip(1)).Distinct());
            Assert.Equal($"0 {container.Ids.First} 65536", Words(File.ReadAllText($"/proc/{pid}/uid_map")));
        });
    }

    [Fact]
    public async Task Root_has_the_usual_capabilities_but_they_do_not_count_on_the_host()
    {
        await using var lab = await EngineLab.OpenAsync();
        const string script = "grep CapEff /proc/self/status; busybox mknod /node c 1 3 2>/dev/null; echo $?";

        var plain = await lab.RunAsync(lab.Shell(script));
        var isolated = await lab.RunAsync(lab.At(IsolationLevel.User, script));

        Assert.Equal("CapEff: 00000000a80425fb 0", Words(plain.Output));
        Assert.Equal("CapEff: 00000000a80425fb 1", Words(isolated.Output));
    }

    [Fact]
    public async Task The_program_and_the_commands_of_a_sandbox_see_another_kernel()
    {
        await using var lab = await EngineLab.OpenAsync();
        const string script = "busybox dmesg | grep -o 'Starting gVisor'";
        var container = await lab.StartAsync(lab.At(IsolationLevel.Sandbox, script + " && sleep 1000"));

        await EngineLab.SaysAsync(container, "Starting gVisor");
        Assert.Equal("Starting gVisor", await lab.AskAsync(container, script));
        var kernel = FileSystem.ReadText("/proc/sys/kernel/osrelease").Trim();
        Assert.NotEqual(kernel, await lab.AskAsync(container, "busybox uname -r"));
    }

    [Fact]
    public async Task Only_a_sidecar_gets_the_ids_of_another_container_also_after_a_restart()
    {
        await using var lab = await EngineLab.OpenAsync();
        var owner = await lab.StartAsync(lab.At(IsolationLevel.User, "exec sleep 1000"));
        var (engine, pid) = (await lab.ReopenAsync(), owner.Record.Process!.Pid);
        var other = await lab.StartAsync(lab.At(IsolationLevel.User));
        var sidecar = lab.At(IsolationLevel.User, "stat -c %u /proc/1") with { PidsOf = pid, IpcOf = pid };

        Assert.NotEqual(owner.Ids, other.Ids);
        Assert.Equal(owner.Ids, engine.Users.Provide(sidecar.Id, IsolationLevel.User, owner.Id)!.Ids);
        Assert.Equal("0\n", (await lab.RunAsync(sidecar)).Output);
        Assert.Throws<ContainerException>(() => engine.Users.Provide("x", IsolationLevel.None, owner.Id));
        Assert.Throws<ContainerException>(() => engine.Users.Provide("x", IsolationLevel.Sandbox, owner.Id));
        Assert.Throws<ContainerException>(() => engine.Users.Provide("x", IsolationLevel.User, owner.Id, other.Id));
    }

    [Fact]
    public void A_range_avoids_other_containers_and_the_users_of_the_machine()
    {
        HashSet<IdRange> used = [new IdRange(FreeIds.Lowest)];
        string[] lines = ["", "odd:x:1", "ann:100000:65536", $"bob:{FreeIds.Lowest + (2 * IdRange.Size) - 1}:2"];

        Assert.Equal(FreeIds.Lowest + (3 * IdRange.Size), FreeIds.Choose(used, lines, 0).First);
        Assert.Throws<ContainerException>(() => FreeIds.Choose(used, [$"all:5:{ulong.MaxValue}"], 7));
    }

    [Fact]
    public async Task Settings_that_break_the_wall_are_refused_and_leave_nothing()
    {
        await using var lab = await EngineLab.OpenAsync();
        var (user, sandbox) = (lab.At(IsolationLevel.User), lab.At(IsolationLevel.Sandbox));
        ContainerOptions[] refused =
        [
            user with { Isolation = (IsolationLevel)3 }, user with { Privileged = true }, user with { HostPids = true },
            user with { HostNetwork = true }, user with { DeviceRules = ["c 1:3 r"] }, user with { User = "70000" },
            user with { AddCapabilities = ["all"] }, user with { Checkpoint = new Checkpoint("a", "/a", 0, 0) },
            sandbox with { Privileged = true }, sandbox with { PidsOf = Environment.ProcessId },
            sandbox with { Sysctls = new Dictionary<string, string> { ["kernel.shmmni"] = "9" } },
        ];

        Assert.All(refused, options =>
            Assert.Matches("isolat", Assert.Throws<ContainerException>(() => lab.Engine.Create(options)).Message));
        Assert.Empty(lab.Engine.Containers);
        Assert.Null(lab.Engine.Users.Find(user.Id));
    }

    [Fact]
    public async Task A_level_is_offered_only_after_its_trial_has_passed()
    {
        await using var lab = await EngineLab.OpenAsync();
        var sandbox = lab.At(IsolationLevel.Sandbox);
        var real = Path.Combine(lab.SearchPath, "runsc");
        var runsc = Path.Combine(lab.SearchPath = lab.Options.DataDirectory, "runsc");
        var trials = (await lab.ReopenAsync()).Trials;

        await trials.TryAsync(Stop);
        Assert.Equal("", trials.Obstacles[IsolationLevel.User]);
        Assert.Matches("install gVisor", trials.Obstacles[IsolationLevel.Sandbox]);
        Assert.Throws<ContainerException>(() => lab.Engine.Create(sandbox));
        File.Copy("/bin/busybox", runsc);
        await trials.TryAsync(Stop);
        Assert.Matches("gVisor cannot start", trials.Obstacles[IsolationLevel.Sandbox]);
        File.Delete(runsc);
        File.CreateSymbolicLink(runsc, real);
        await trials.TryAsync(Stop);
        Assert.Equal("", trials.Obstacles[IsolationLevel.Sandbox]);
        Assert.Empty(lab.Engine.Containers);
        Assert.True((await lab.ReopenAsync()).Trials.TryAsync(Stop).IsCompletedSuccessfully);
        Assert.Equal("", lab.Engine.Trials.Obstacles[IsolationLevel.Sandbox]);
    }
}
