using Orchestrator.Engine.Logs;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Containers;

/// <summary>A container and its current state. The engine learns the state from the process that supervises containers
/// (`orc-runtime keeper`).</summary>
public sealed class Container : IContainer
{
    private readonly TaskCompletionSource<ContainerExit> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly string _recordPath;
    private volatile ContainerRecord _record;
    private volatile bool _isFrozen;
    private int _briefFreezes, _freezes;

    internal Container(string directory, ContainerRecord record)
    {
        Directory = directory;
        _recordPath = RecordPath(directory);
        _record = record;
        if (record.Exit is { } exit)
            _ended.SetResult(exit);
    }

    public string Id => _record.Id;
    public ContainerRecord Record => _record;
    public ContainerState State => _record.State;
    public IdRange Ids => new IdRange(_record.FirstId);

    /// <summary>Completes when the container's process has ended. If that happened while no agent was running, the next
    /// agent finds it out and completes this task.</summary>
    public Task<ContainerExit> Ended => _ended.Task;

    /// <summary>If the container is being started, waits until the start has succeeded or failed. The agent may have
    /// restarted since it requested the start.</summary>
    public async Task AwaitStartAsync(CancellationToken cancellationToken = default)
    {
        await Gate.WaitAsync(cancellationToken);
        Gate.Release();
    }

    /// <summary>Sends the container's stop signal, and SIGKILL after the grace period.</summary>
    /// <returns>The exit code and time of the container, once it has ended.</returns>
    public async Task<ContainerExit> StopAsync(TimeSpan grace, CancellationToken cancellationToken = default)
    {
        await AwaitStartAsync(cancellationToken);
        if (State == ContainerState.Created)
            End(new ContainerExit(0, 0, false, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), "never started"));
        if (Ended.IsCompleted)
            return await Ended;
        Signal(Record.StopSignal);
        try
        {
            return await Ended.WaitAsync(grace, cancellationToken);
        }
        catch (TimeoutException)
        {
            Signal(Signals.Kill);
            return await Ended.WaitAsync(cancellationToken);
        }
    }

    /// <returns>False if the container's process no longer exists.</returns>
    public bool Signal(int signal)
    {
        if (Record.Process is not { } process)
            return false;
        using var pidFd = Processes.Find(process.Pid, process.StartTime);
        return pidFd is not null && Processes.Signal(pidFd, signal);
    }

    public IAsyncEnumerable<LogEntry> ReadLogs(LogQuery query, CancellationToken cancellationToken = default) =>
        LogReader.ReadAsync(LogPath, query, Ended, cancellationToken);

    /// <summary>True if the container has ended and its writable layer is deleted.</summary>
    public bool IsReleased => State == ContainerState.Ended && !System.IO.Directory.Exists(Path.Combine(Directory, Bundle.UpperDirectory));

    /// <summary>True while the engine has frozen the container for a short time, for example to copy a volume. Ignore
    /// health checks that fail meanwhile, because a frozen container cannot answer them.</summary>
    public bool IsFrozen
    {
        get => _isFrozen;
        internal set
        {
            _isFrozen = value;
            if (value)
                Interlocked.Increment(ref _freezes);
        }
    }

    /// <summary>The number of times that the container was frozen. If the number changes during a health check, its
    /// result must be ignored, because a frozen container cannot answer.</summary>
    public int Freezes => Volatile.Read(ref _freezes);

    /// <summary>Also counts the freezes that are too brief to matter for health checks.</summary>
    internal int AllFreezes => Freezes + Volatile.Read(ref _briefFreezes);

    internal void CountBriefFreeze() => Interlocked.Increment(ref _briefFreezes);

    /// <summary>The path of the container's log.</summary>
    public string LogPath => Path.Combine(Directory, "log");

    /// <summary>The directory with the files that the container has added or changed. Overlayfs writes it, and also
    /// marks deleted files there.</summary>
    public string ChangesDirectory => Path.Combine(Directory, Bundle.UpperDirectory);

    /// <summary>The directory of the container's bundle.</summary>
    internal string Directory { get; }
    internal SemaphoreSlim Gate { get; } = new(1, 1);

    internal void End(ContainerExit exit) => Become(_record with { State = ContainerState.Ended, Exit = exit });

    internal static string RecordPath(string directory) => Path.Combine(directory, "container.json");

    internal void Become(ContainerRecord record)
    {
        try
        {
            record.Save(_recordPath);
        }
        catch (IOException) when (record.State is ContainerState.Running or ContainerState.Ended)
        {
            // The disk may be full. Continue without the record, because the next engine can learn this state from
            // `orc-runtime keeper` or from the file exit.json.
        }
        _record = record;
        if (record.Exit is { } exit)
            _ended.TrySetResult(exit);
    }
}
