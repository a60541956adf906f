using System.Collections.Concurrent;
using Orchestrator.Engine.Images;
using Orchestrator.Linux;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Containers;

/// <summary>Finds out which levels work on this machine, by running the runtime's own program at each.</summary>
public sealed class IsolationTrials(ContainerEngine engine, EngineOptions options)
{
    private const string Untried = "the agent has not finished its trial";

    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<IsolationLevel, string> _obstacles =
        new ConcurrentDictionary<IsolationLevel, string>
        {
            [IsolationLevel.User] = Untried, [IsolationLevel.Sandbox] = Untried,
        };

    // The time of the program file, which changes when gVisor is installed, updated or removed.
    private DateTime _runsc;

    /// <summary>The reason why each level does not work, or an empty text if it does.</summary>
    public IReadOnlyDictionary<IsolationLevel, string> Obstacles => _obstacles;

    /// <summary>Tries the levels that are not known to work. Only one call may run at a time.</summary>
    public async Task TryAsync(CancellationToken cancellation)
    {
        var runsc = Gvisor.Find(options.SearchPath) is { } path ? File.GetLastWriteTimeUtc(path) : default;
        var hasChanged = runsc != _runsc;
        _runsc = runsc;
        await Task.WhenAll(
            TryAsync(IsolationLevel.User, false, cancellation),
            TryAsync(IsolationLevel.Sandbox, hasChanged, cancellation));
    }

    private async Task TryAsync(IsolationLevel level, bool hasChanged, CancellationToken cancellation)
    {
        var known = hasChanged ? Untried : _obstacles[level];
        if (known.Length == 0)
            return;
        // The first reason stays, because the numbers in a message may differ each time.
        if (await FindObstacleAsync(level, cancellation) is var found && (found.Length == 0 || known == Untried))
            _obstacles[level] = found;
    }

    private async Task<string> FindObstacleAsync(IsolationLevel level, CancellationToken cancellation)
    {
        try
        {
            var (mark, facts) = (Path.Combine(options.RunDirectory, IdOf(level)), DescribeMachine(level));
            if (engine.Find(IdOf(level)) is { } left)
                await engine.RemoveAsync(left);
            // A restarted agent must reach its servers quickly, so it trusts a trial that has passed.
            if (File.Exists(mark) && FileSystem.ReadText(mark) == facts)
                return "";
            await Task.Run(() => RunAsync(level, cancellation), cancellation);
            await File.WriteAllTextAsync(mark, facts, cancellation);
            return "";
        }
        catch (Exception e) when (
            e is ContainerException or IOException or UnauthorizedAccessException or TimeoutException)
        {
            return Environment.OSVersion.Version < new Version(5, 19)
                ? $"isolation needs Linux 5.19 or later ({e.Message})" : e.Message;
        }
    }

    private string DescribeMachine(IsolationLevel level) => FileSystem.ReadText("/proc/sys/kernel/random/boot_id")
        + (level == IsolationLevel.Sandbox ? ProcessImage.Identity(Gvisor.Require(options.SearchPath)) : "");

    private async Task RunAsync(IsolationLevel level, CancellationToken cancellation)
    {
        var container = engine.Create(Describe(level));
        try
        {
            await engine.StartAsync(container);
            var exit = await container.Ended.WaitAsync(s_patience, cancellation);
            if (exit.ExitCode != 0)
                throw new ContainerException($"a trial container has ended with exit code {exit.ExitCode}");
        }
        finally
        {
            await engine.RemoveAsync(container);
        }
    }

    private static string IdOf(IsolationLevel level) => $"isolation-trial-{(int)level}";

    private ContainerOptions Describe(IsolationLevel level)
    {
        var layer = Directory.CreateDirectory(Path.Combine(options.DataDirectory, "empty-layer")).FullName;
        var config = new ImageConfig
        {
            Architecture = Platform.Current.Architecture, Os = "linux", RootFs = new RootFs { DiffIds = [] },
        };
        var program = Path.GetFullPath(options.RuntimePath);
        return new ContainerOptions
        {
            Id = IdOf(level), Isolation = level, Command = ["/trial", "--version"],
            Image = new StoredImage(Digest.Of([]), Digest.Of([]), config, [layer], []),
            Mounts = [new BindMount(program, "/trial", ReadOnly: true) { Owners = BindOwners.Foreign }],
        };
    }
}
