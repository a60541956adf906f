using System.Text;
using Orchestrator.Agent.Sources;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;
using Orchestrator.Linux.Confining;
using Orchestrator.Linux.Tapes;
using Xunit;

namespace Orchestrator.Tests.Agent.Sources;

public sealed class SandboxTests : IDisposable
{
    private readonly string _parent = $"orc-test-{Guid.NewGuid():N}";
    private readonly DirectoryInfo _directory;
    private readonly Sandbox _sandbox;

    public SandboxTests()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "needs root");
        (_directory, _sandbox) = (Directory.CreateTempSubdirectory("orc-sandbox-"), new Sandbox(_parent));
        FileSystem.ChangeOwner(_directory.FullName, Sandbox.User, Sandbox.User);
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private static Isolation Usual => new Isolation { Paths = [.. NodePrograms.Programs] };

    private Cgroup Group => new Cgroup(CgroupLayout.Read(), $"/{_parent}/git");

    public void Dispose()
    {
        _sandbox.Clean();
        _directory.Delete(recursive: true);
        Assert.DoesNotContain(new Cgroup(CgroupLayout.Read(), $"/{_parent}").Directories, Directory.Exists);
    }

    [Fact]
    public async Task A_program_sees_only_its_own_files_processes_and_variables()
    {
        var isolation = Usual with
        {
            Files = new Dictionary<string, string> { ["/run/key"] = "text" },
            Links = new Dictionary<string, string> { ["/run/link"] = "key" },
        };

        var output = await RunAsync(
            "id -u; echo /proc/[0-9]* /etc/* /dev/* /run/* /tmp* /sys* /usr/share*; cat /run/link /proc/1/environ",
            isolation);

        Assert.Equal(
            "61104\n/proc/1 /etc/ld.so.cache /dev/null /dev/urandom /run/key /run/link /tmp* /sys* /usr/share*\ntext",
            output);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_network_is_shared_only_on_request(bool hasNetwork)
    {
        string[] kinds = ["net", "ipc", "mnt", "pid"];
        var output = await RunAsync(
            "cd /proc/self/ns; readlink net ipc mnt pid", Usual with { HasNetwork = hasNetwork });

        var shared = kinds.Where(kind => output.Split('\n').Contains(new FileInfo($"/proc/self/ns/{kind}").LinkTarget));
        Assert.Equal(hasNetwork ? "net" : "", string.Concat(shared));
    }

    [Fact]
    public async Task Only_a_writable_path_takes_files_and_only_up_to_the_limit()
    {
        var place = _directory.FullName;
        var isolation = Usual with
        {
            Paths = [.. Usual.Paths, new SharedPath(place, "/read"), new SharedPath(place, "/write", IsWritable: true)],
            FileBytesMost = 4096,
        };

        await RunAsync("touch /read/a /b; head -c 10000 /dev/urandom >/write/c", isolation);

        Assert.Equal([("c", 4096L)], _directory.GetFiles().Select(file => (file.Name, file.Length)));
    }

    [Fact]
    public async Task The_group_has_limits_for_memory_and_processes()
    {
        await RunAsync("true", Usual);

        var group = new Cgroup(CgroupLayout.Read(), $"{Group.Path}/1");
        var memory = new[] { "memory.max", "memory.limit_in_bytes" }.Select(file => group.FilePath("memory", file));
        Assert.Equal($"{Sandbox.MemoryBytes}\n", File.ReadAllText(memory.First(File.Exists)!));
        Assert.Equal("512\n", File.ReadAllText(group.FilePath("pids", "pids.max")!));
    }

    [Fact]
    public async Task All_processes_end_with_the_call()
    {
        using var call = CancellationTokenSource.CreateLinkedTokenSource(Stop);
        var running = _sandbox.RunAsync(Shell("setsid sleep 600 & sleep 600; true", Usual), 100, call.Token);
        await Wait.UntilAsync(() => Group.Processes().Count == 3);

        await call.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.Empty(Group.Processes());
    }

    [Fact]
    public async Task A_program_is_killed_at_the_limits_for_time_and_output()
    {
        var slow = Shell("sleep 600", Usual) with { Limit = TimeSpan.FromMilliseconds(50) };

        Assert.True((await _sandbox.RunAsync(slow, 100, Stop)).IsLate);
        Assert.True((await _sandbox.RunAsync(Shell("yes", Usual), 100, Stop)).IsTooLong);
    }

    [Fact]
    public void A_program_dies_with_the_thread_that_has_started_it()
    {
        ChildProcess? child = null;
        var command = new ConfinedCommand("/bin/sleep", ["sleep", "600"], Sandbox.User) { Isolation = Usual };
        var thread = new Thread(() => child = ConfinedStart.Run(command));

        thread.Start();
        thread.Join();

        using (child)
        {
            Assert.True(Processes.WaitForExit(child!.PidFd, (int)Wait.Limit.TotalMilliseconds));
            Assert.Equal(Signals.Kill, Processes.Reap(child.PidFd).Signal);
        }
    }

    private static SandboxJob Shell(string script, Isolation isolation) =>
        new SandboxJob("/bin/sh", ["-c", script], isolation);

    private async Task<string> RunAsync(string script, Isolation isolation) =>
        Encoding.UTF8.GetString((await _sandbox.RunAsync(Shell(script, isolation), 10_000, Stop)).Output);
}
