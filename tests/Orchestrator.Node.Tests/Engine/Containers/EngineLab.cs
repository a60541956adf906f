using System.Runtime.CompilerServices;
using System.Text;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Logs;
using Orchestrator.Linux;
using Orchestrator.Oci;
using Xunit;

namespace Orchestrator.Tests.Engine.Containers;

/// <summary>A container engine with the real runtime and a busybox image, in a temporary directory.</summary>
internal sealed class EngineLab : IAsyncDisposable
{
    private static readonly string[] s_applets = ["sh", "sleep", "echo", "cat", "id", "ls", "kill", "dd", "hostname", "wc", "seq", "stty", "stat", "mkdir", "touch", "yes", "env", "true", "rm", "ln", "ps", "grep", "test"];

    private readonly string _directory = Directory.CreateTempSubdirectory("orc-engine-").FullName;
    private readonly string _cgroup = $"orc-test-{Guid.NewGuid():N}";
    private int _ids;
    private long _poolBytes;
    private string _runtime = RuntimePath ?? "";

    private EngineLab() => Image = MakeImage();

    public ContainerEngine Engine { get; private set; } = null!;

    public StoredImage Image { get; }

    /// <summary>The directory of runsc for the next engine.</summary>
    public string SearchPath { get; set; } = Path.Combine(SourceTree.Root, ".cache/runsc");

    public static string? RuntimePath { get; } = FindRuntime();

    /// <summary>Skips the test if root privileges or the needed programs are missing.</summary>
    public static async Task<EngineLab> OpenAsync(long poolBytes = 0)
    {
        if (!Environment.IsPrivilegedProcess)
            Assert.Skip("needs root");
        if (RuntimePath is null)
            Assert.Skip("needs orc-runtime: publish it to out/bin or name it in ORC_RUNTIME");
        if (!File.Exists("/bin/busybox"))
            Assert.Skip("needs /bin/busybox (busybox-static)");
        var lab = new EngineLab { _poolBytes = poolBytes };
        lab.Engine = await ContainerEngine.OpenAsync(lab.Options);
        return lab;
    }

    public EngineOptions Options =>
        new(Path.Combine(_directory, "data"), Path.Combine(_directory, "run"), _runtime, _cgroup)
        {
            PoolBytes = _poolBytes,
            SearchPath = SearchPath,
        };

    /// <summary>Replaces the runtime's program file by another one, as an upgrade does.</summary>
    public void ReplaceRuntime()
    {
        var next = Path.Combine(_directory, "orc-runtime");
        File.Copy(RuntimePath!, next + ".new", overwrite: true);
        File.Move(next + ".new", next, overwrite: true);
        _runtime = next;
    }

    /// <summary>Opens another engine, as after a kill -9 of the old one's process. The containers stay as they
    /// are.</summary>
    public async Task<ContainerEngine> ReopenAsync()
    {
        Engine.Dispose();
        return Engine = await ContainerEngine.OpenAsync(Options);
    }

    public ContainerOptions Shell(string script, Func<ContainerOptions, ContainerOptions>? with = null, [CallerMemberName] string test = "")
    {
        var options = new ContainerOptions { Id = $"{test.ToLowerInvariant()[..Math.Min(12, test.Length)]}-{Interlocked.Increment(ref _ids)}", Image = Image, Command = ["sh", "-c", script] };
        return with is null ? options : with(options);
    }

    /// <summary>The cgroups of containers that still exist.</summary>
    public IEnumerable<string> LeftGroups => Directory.GetDirectories("/sys/fs/cgroup").Append("/sys/fs/cgroup")
        .SelectMany(h => new[] { _cgroup, Options.IdleCgroupParent }.Select(g => Path.Combine(h, g)))
        .Where(Directory.Exists).SelectMany(Directory.GetDirectories)
        .Where(g => Path.GetFileName(g) is not ("keeper" or "packing" or "timers"));

    public async Task<Container> StartAsync(ContainerOptions options)
    {
        var container = Engine.Create(options);
        await Engine.StartAsync(container);
        return container;
    }

    /// <returns>The container's exit and its output, after it has ended.</returns>
    public async Task<(ContainerExit Exit, string Output)> RunAsync(ContainerOptions options)
    {
        var container = await StartAsync(options);
        var exit = await container.Ended.WaitAsync(TestContext.Current.CancellationToken);
        return (exit, await LogAsync(container));
    }

    public static async Task<string> LogAsync(Container container)
    {
        var text = new StringBuilder();
        await foreach (var entry in container.ReadLogs(new LogQuery(), TestContext.Current.CancellationToken))
            text.Append(Encoding.UTF8.GetString(entry.Text.Span)).Append('\n');
        return text.ToString();
    }

    /// <summary>Waits until the container has written this line to its log.</summary>
    public static async Task SaysAsync(Container container, string line)
    {
        await foreach (var entry in container.ReadLogs(new LogQuery(Follow: true), TestContext.Current.CancellationToken))
            if (Encoding.UTF8.GetString(entry.Text.Span) == line)
                return;
        Assert.Fail($"the container ended and never said {line}: {await LogAsync(container)}");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var container in Engine.Containers.ToList())
            await Engine.RemoveAsync(container);
        Engine.Volumes.Pool.Close();
        var keeper = Engine.KeeperPid;
        Engine.Dispose();
        using (var pidFd = Processes.OpenPidFd(keeper))
            Processes.Signal(pidFd, Signals.Kill);
        foreach (var hierarchy in Directory.GetDirectories("/sys/fs/cgroup").Append("/sys/fs/cgroup"))
            foreach (var group in new[]
            {
                $"{_cgroup}/keeper", _cgroup, $"{Options.IdleCgroupParent}/packing",
                $"{Options.IdleCgroupParent}/timers", Options.IdleCgroupParent,
            })
                await RemoveGroupAsync(Path.Combine(hierarchy, group));
        Directory.Delete(_directory, recursive: true);
    }

    // The kernel does not delete the cgroup before the keeper's process in it has ended.
    private static Task<bool> RemoveGroupAsync(string group) => Wait.UntilSucceedsAsync(() =>
    {
        if (Directory.Exists(group))
            Directory.Delete(group);
        return Task.FromResult(true);
    }, e => e is IOException, $"the removal of {group}");

    private StoredImage MakeImage()
    {
        var layer = Path.Combine(_directory, "layer");
        foreach (var directory in new[] { "bin", "etc", "tmp", "data/sub" })
            Directory.CreateDirectory(Path.Combine(layer, directory));
        File.Copy("/bin/busybox", Path.Combine(layer, "bin/busybox"));
        foreach (var applet in s_applets)
            File.CreateSymbolicLink(Path.Combine(layer, "bin", applet), "busybox");
        File.WriteAllText(Path.Combine(layer, "etc/passwd"), "root:x:0:0:root:/root:/bin/sh\nweb:x:123:45:web:/srv:/bin/sh\n");
        File.WriteAllText(Path.Combine(layer, "etc/group"), "root:x:0:\nweb:x:45:\nextra:x:77:web\n");
        File.WriteAllText(Path.Combine(layer, "data/sub/file"), "of the image\n");
        var digest = Digest.Parse("sha256:" + new string('a', 64));
        var config = new ImageConfig { Architecture = "amd64", Os = "linux", RootFs = new RootFs { DiffIds = [] } };
        return new StoredImage(digest, digest, config, [layer], []);
    }

    private static string? FindRuntime()
    {
        if (Environment.GetEnvironmentVariable("ORC_RUNTIME") is { Length: > 0 } named)
            return Path.GetFullPath(named);
        for (var directory = AppContext.BaseDirectory; directory is not null; directory = Path.GetDirectoryName(directory))
            if (File.Exists(Path.Combine(directory, "out/bin/orc-runtime")))
                return Path.Combine(directory, "out/bin/orc-runtime");
        return null;
    }
}
