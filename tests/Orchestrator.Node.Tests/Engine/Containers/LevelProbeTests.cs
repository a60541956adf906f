using Orchestrator.Engine.Containers;
using Orchestrator.Local;
using Orchestrator.Model;
using Orchestrator.Model.Isolating;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

/// <summary>Runs the same probes at all levels. Each difference must be in the table of levels, or in the manual's list
/// of actions if it needs no setting.</summary>
[Slow(Part.Peers)]
public sealed class LevelProbeTests
{
    private static readonly Isolation[] Levels = [Isolation.User, Isolation.Sandbox];

    [Theory]
    [InlineData("IPC_LOCK"), InlineData("SYS_NICE"), InlineData("LINUX_IMMUTABLE"), InlineData("LEASE")]
    [InlineData("MKNOD"), InlineData("NET_ADMIN"), InlineData("NET_RAW"), InlineData("NET_BIND_SERVICE")]
    [InlineData("SETFCAP"), InlineData("SYS_CHROOT"), InlineData("SYS_PTRACE"), InlineData("SETUID")]
    [InlineData("SETGID"), InlineData("CHOWN"), InlineData("FOWNER"), InlineData("DAC_OVERRIDE")]
    [InlineData("IPC_OWNER")]
    public Task A_capability_works_where_the_table_says_so(string name) =>
        A_setting_works_where_the_table_says_so($"'capAdd':['{name}']", $"probe {name}");

    [Theory]
    [InlineData("'capDrop':['CHOWN']", "! probe CHOWN")]
    [InlineData("'readOnly':true", "! touch /file")]
    [InlineData("'user':'web','groupAdd':['99']", "id | grep 'uid=123.*99'")]
    [InlineData("'hostname':'box'", "test $(hostname) = box")]
    [InlineData("'domainname':'a.test'", "probe domain")]
    [InlineData("'workingDir':'/data','environment':{'A':'b'}", "test $PWD$A = /datab")]
    [InlineData("'init':true", "test $$ != 1")]
    [InlineData("'tty':true", "test -t 1")]
    [InlineData("'extraHosts':['a.test:192.0.2.1']", "grep a.test /etc/hosts")]
    [InlineData("'dns':['192.0.2.1'],'dnsSearch':['a.test']", "grep a.test /etc/resolv.conf")]
    [InlineData("'shmSizeBytes':1048576", "touch /dev/shm/a && ! dd if=/dev/zero of=/dev/shm/a bs=1M count=2")]
    [InlineData("'ulimits':[{'name':'nofile','soft':50,'hard':50}]", "ls && ! (exec 60</dev/null)")]
    [InlineData("'ulimits':[{'name':'fsize','soft':9999,'hard':9999}]", "! dd if=/dev/zero of=/a bs=1M count=1")]
    [InlineData("'user':'4321','ulimits':[{'name':'nproc','soft':20,'hard':20}]", "probe processes")]
    [InlineData("'sysctls':{'net.ipv4.ip_default_ttl':'33'}", "probe ttl")]
    [InlineData("'sysctls':{'kernel.shmmni':'99'}", "grep -x 99 /proc/sys/kernel/shmmni")]
    public async Task A_setting_works_where_the_table_says_so(string setting, string script)
    {
        await using var lab = await OpenAsync();
        var spec = new ServiceSpec { Container = ContainerSpec.Parser.ParseJson($"{{{setting}}}".Replace('\'', '"')) };
        var rows = LevelTable.Rows.Where(row => row.Find(spec).Any()).ToList();

        Assert.True(await WorksAsync(lab, spec.Container, Isolation.None, script), "it fails without a level");
        foreach (var level in Levels.Where(level => rows.TrueForAll(row => row.At(level) != LevelEffect.Refused)))
            Assert.True(
                await WorksAsync(lab, spec.Container, level, script)
                    || rows.Exists(row => row.At(level) == LevelEffect.Warns),
                $"it fails at the level {level} without a warning");
    }

    [Theory]
    [InlineData("MKNOD", "make a device with `mknod`")]
    [InlineData("high-owner", "give a file an owner above 65535")]
    [InlineData("SETFCAP", "set file capabilities with `setcap`")]
    [InlineData("attribute", "set an extended attribute")]
    [InlineData("link", "ask for the attributes of a link, as `ls -l` does")]
    [InlineData("hole", "punch a hole into a file")]
    [InlineData("huge-size", "learn that `truncate` has failed")]
    [InlineData("NET_RAW", "open a raw socket")]
    [InlineData("sockets", "list sockets, as `ss` does")]
    [InlineData("lock", "lock a file within the container")]
    [InlineData("watch", "watch a file with inotify")]
    public async Task The_manual_has_the_result_of_an_action(string probe, string action)
    {
        await using var lab = await OpenAsync();
        var row = $"| {action} |";

        Assert.True(await WorksAsync(lab, new ContainerSpec(), Isolation.None, $"probe {probe}"));
        foreach (var level in Levels)
            row += await WorksAsync(lab, new ContainerSpec(), level, $"probe {probe}") ? " works |" : " fails |";

        Assert.True(File.ReadLines(LevelTableTests.Page).Contains(row), $"the manual lacks {row}");
    }

    private static async Task<EngineLab> OpenAsync()
    {
        IsolatedLab.Require(IsolationLevel.Sandbox);
        var lab = await EngineLab.OpenAsync();
        var source = Path.Combine(SourceTree.Root, "tests/Orchestrator.Node.Tests/Engine/Containers/level_probes.c");
        var program = Path.Combine(lab.Image.LayerDirectories[0], "bin/probe");
        var made = await TestCommands.RunAsync("gcc", ["-static", "-o", program, source]);
        if (made.ExitCode != 0)
            await lab.DisposeAsync();
        made.Succeeded();
        return lab;
    }

    private static async Task<bool> WorksAsync(EngineLab lab, ContainerSpec settings, Isolation level, string script)
    {
        var spec = new ContainerSpec(settings) { Isolation = level, Command = { "sh", "-c", script } };
        var (exit, output) = await lab.RunAsync(SpecMeaning.Of(spec, $"probe-{(int)level}", lab.Image, "none", null));
        Assert.True(exit.ExitCode is 0 or 1, $"the probe has ended with {exit.ExitCode} at {level}: {output}");
        return exit.ExitCode == 0;
    }
}
