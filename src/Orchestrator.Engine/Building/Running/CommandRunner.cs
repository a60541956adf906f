using System.Globalization;
using Orchestrator.Dockerfiles.Steps;
using Orchestrator.Engine.Building.Layers;
using Orchestrator.Engine.Containers;
using Orchestrator.Engine.Images;
using Orchestrator.Engine.Images.Layers;
using Orchestrator.Engine.Volumes;
using Orchestrator.Linux;
using Orchestrator.Oci;

namespace Orchestrator.Engine.Building.Running;

/// <summary>Runs the program of a RUN step in a container. The container's writable directory becomes the layer of the
/// step, without a copy.</summary>
internal sealed class CommandRunner(ContainerEngine engine, ImageStore images, BuilderOptions options)
{
    /// <summary>Marks the containers of builds, so that the next agent removes them.</summary>
    public const string Label = "io.orchestrator.build";

    private const long LogBytesMax = 1 << 20;

    private static readonly string[] s_mounted = ["/dev/", "/proc/", "/sys/"];
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromSeconds(1);

    // Only one build step starts at a time in the whole agent. The runtime starts only a few containers at the same
    // time, and on a busy machine a step can take seconds to start. So steps must not delay other containers.
    private static readonly SemaphoreSlim s_starting = new(1);

    private readonly CacheDirectories _caches = new(Path.Combine(BuilderOptions.DirectoryIn(images), "caches"));

    public CacheDirectories Caches => _caches;

    private string BindDirectory => Path.Combine(BuilderOptions.DirectoryIn(images), "binds");

    /// <summary>Ends the steps of earlier agents, and removes their files.</summary>
    public async Task RemoveLeftoversAsync()
    {
        foreach (var container in engine.Containers.Where(c => c.Record.Labels.ContainsKey(Label)).ToList())
            await engine.RemoveAsync(container);
        BindSources.RemoveLeftovers(BindDirectory);
        if (Directory.Exists(options.SecretDirectory))
            foreach (var leftover in Directory.GetDirectories(options.SecretDirectory))
                Directory.Delete(leftover, recursive: true);
    }

    /// <returns>A directory with the changed files, as overlayfs writes it. The caller owns it.</returns>
    /// <exception cref="BuildException">The program failed or was stopped.</exception>
    public async Task<string> RunAsync(
        RunRequest request, IProgress<StepOutput> output, CancellationToken cancellation)
    {
        var id = $"build-{Guid.NewGuid():N}";
        try
        {
            engine.Users.Provide(id, request.Isolation);
            return await RunAsync(id, request, output, cancellation);
        }
        catch (ContainerException e)
        {
            throw new BuildException(e.Message, e);
        }
        finally
        {
            engine.Users.Release(id);
        }
    }

    private async Task<string> RunAsync(
        string id, RunRequest request, IProgress<StepOutput> output, CancellationToken cancellation)
    {
        var isIsolated = request.Isolation != IsolationLevel.None;
        var binds = new BindSources(Path.Combine(BindDirectory, id)) { Copies = isIsolated };
        await using var mounts = new RunMounts(_caches, Path.Combine(options.SecretDirectory, id), binds);
        await mounts.MakeAsync(request, cancellation);
        var points = images.NewTemporary();
        var network = await AttachAsync(request, id, cancellation);
        try
        {
            var layers = MountPoints.TryMake(new LayerView(request.Layers), TargetsOf(mounts), points)
                ? [points, .. request.Layers] : request.Layers;
            return await RunAsync(Describe(request, id, layers, mounts, network), request, output, cancellation);
        }
        finally
        {
            await network.DetachAsync();
            if (Directory.Exists(points))
                UnpackedLayers.Delete(points);
        }
    }

    private Task<BuildNetwork> AttachAsync(RunRequest request, string id, CancellationToken cancellation) =>
        request.Step.Network switch
        {
            RunNetwork.None => Task.FromResult(new BuildNetwork()),
            RunNetwork.Host => options.Network(id, "host", request.Hosts, request.Egress, cancellation),
            _ => options.Network(id, request.Network, request.Hosts, request.Egress, cancellation),
        };

    private async Task<string> RunAsync(
        ContainerOptions described, RunRequest request, IProgress<StepOutput> output, CancellationToken cancellation)
    {
        var container = await Task.Run(() => engine.Create(described), cancellation);
        try
        {
            var last = new LastOutput();
            await using var session = await engine.AttachAsync(container, input: false, cancellation);
            var passing = PassOutputAsync(session, request, last, output);
            await StartAsync(container, cancellation);
            var exit = await WaitAsync(container, request.Limits, last, cancellation);
            await passing;
            if (exit.ExitCode != 0)
                throw new BuildException(Explain(exit, request.Limits) + NameLevel(request.Isolation) + Quote(last));
            return TakeChanges(container);
        }
        finally
        {
            await engine.RemoveAsync(container);
        }
    }

    private async Task StartAsync(Container container, CancellationToken cancellation)
    {
        await s_starting.WaitAsync(cancellation);
        try
        {
            await engine.StartAsync(container);
            engine.IdleGroup.MakeChildIdle(container.Id);
        }
        finally
        {
            s_starting.Release();
        }
    }

    private string TakeChanges(Container container)
    {
        var taken = images.NewTemporary();
        FileSystem.Rename(container.ChangesDirectory, taken);
        return taken;
    }

    private static async Task PassOutputAsync(
        AttachSession session, RunRequest request, LastOutput last, IProgress<StepOutput> output)
    {
        var (standard, errors) = (new SecretMask(request.Secrets.Values), new SecretMask(request.Secrets.Values));
        await session.WhenAttachedAsync();
        while (await session.ReadAsync() is { } piece)
        {
            var isError = piece.Stream == AttachedStream.Errors;
            Pass((isError ? errors : standard).Add(piece.Bytes.Span), isError);
        }
        Pass(standard.Finish(), isError: false);
        Pass(errors.Finish(), isError: true);

        void Pass(byte[] bytes, bool isError)
        {
            if (bytes.Length == 0)
                return;
            last.Add(bytes);
            output.Report(new StepOutput(bytes, isError));
        }
    }

    private async Task<ContainerExit> WaitAsync(
        Container container, BuildLimits limits, LastOutput last, CancellationToken cancellation)
    {
        for (var since = options.Clock.GetTimestamp(); ;)
        {
            try
            {
                return await container.Ended.WaitAsync(s_checkInterval, options.Clock, cancellation);
            }
            catch (TimeoutException)
            {
                if (limits.Time > TimeSpan.Zero && options.Clock.GetElapsedTime(since) > limits.Time)
                    throw new BuildException(
                        $"stopped, because it ran longer than {Words(limits.Time)}; raise the limit with --timeout, "
                            + $"or with x-orc-timeout under build in a compose file{Quote(last)}");
                if (DiskRoom.FreeAt(container.ChangesDirectory).Bytes < limits.FreeDiskBytes)
                    throw new BuildException("stopped, because the disk has less than "
                        + $"{limits.FreeDiskBytes >> 20} MiB of free space{Quote(last)}");
            }
        }
    }

    private static ContainerOptions Describe(
        RunRequest request, string id, IReadOnlyList<string> layers, RunMounts mounts, BuildNetwork network)
    {
        var (step, limits) = (request.Step, request.Limits);
        return new ContainerOptions
        {
            Id = id,
            Image = ImageOf(step, layers, request.Platform),
            Entrypoint = step.Arguments,
            Environment = mounts.Variables,
            User = step.User.Length > 0 ? step.User : "0",
            WorkingDirectory = step.WorkingDirectory.Length > 0 ? step.WorkingDirectory : "/",
            Mounts = mounts.Mounts,
            NetworkNamespace = network.Namespace,
            HostNetwork = network.IsHost,
            Hosts = network.Hosts,
            Dns = network.Dns,
            Privileged = step.IsPrivileged,
            IsIdle = true,
            Isolation = request.Isolation,
            NoNewPrivileges = false,
            Labels = new Dictionary<string, string> { [Label] = "" },
            Limits = new ContainerLimits(limits.NanoCpus, limits.MemoryBytes, limits.Pids),
            ShmSizeBytes = limits.ShmBytes,
            LogBytesMax = LogBytesMax,
            LogFilesMax = 1,
        };
    }

    // Returns the image for the step's container. It declares no volumes, because files that the step writes into a
    // volume would be missing in the layer.
    private static StoredImage ImageOf(RunStep step, IReadOnlyList<string> layers, Platform platform)
    {
        var config = new ImageConfig
        {
            Architecture = platform.Architecture,
            Os = platform.Os,
            Execution = new ExecutionParameters { Env = [.. step.Environment, .. step.Proxies] },
            RootFs = new RootFs { DiffIds = [] },
        };
        var none = Digest.Of([]);
        return new StoredImage(none, none, config, layers, []);
    }

    // Returns the mount points that must exist in a layer. Those below mounts such as /dev are left out, because the
    // runtime creates them there and not in a layer.
    private static IEnumerable<(string, bool)> TargetsOf(RunMounts mounts) => mounts.Mounts
        .Where(m => !s_mounted.Any(d => m.Target.StartsWith(d, StringComparison.Ordinal)))
        .Select(m => (m.Target, m is not BindMount bind || Directory.Exists(bind.Source)));

    private static string Explain(ContainerExit exit, BuildLimits limits)
    {
        if (exit.OomKilled)
            return limits.MemoryBytes > 0
                ? $"killed, because it used more than its {limits.MemoryBytes >> 20} MiB of memory"
                : "killed, because the machine has no free memory";
        return string.Create(CultureInfo.InvariantCulture, $"ended with exit code {exit.ExitCode}");
    }

    private static string NameLevel(IsolationLevel level) => level switch
    {
        IsolationLevel.User => " under the isolation user",
        IsolationLevel.Sandbox => " under the isolation sandbox",
        _ => "",
    };

    private static string Quote(LastOutput last) =>
        last.ToString() is { Length: > 0 } text ? $"; its last output:\n{text}" : "";

    private static string Words(TimeSpan time) => time.TotalMinutes >= 2
        ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalMinutes:0} minutes")
        : string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0} seconds");
}
