using System.Collections.Concurrent;
using Orchestrator.Engine.Logs;
using Orchestrator.Engine.Nfs;
using Orchestrator.Engine.Stats;
using Orchestrator.Engine.Volumes;
using Orchestrator.Execution;
using Orchestrator.Keeping;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;

namespace Orchestrator.Engine.Containers;

/// <summary>
/// Manages one machine's containers. Their records are on disk, and a separate process (`orc-runtime keeper`)
/// supervises their processes. So containers continue to run when the agent ends, and a restarted agent can manage them
/// again.
/// </summary>
public sealed class ContainerEngine : IDisposable
{
    private readonly EngineOptions _options;
    private readonly RuntimeCommand _runtime;
    private readonly RuntimeState _state;
    private readonly KeeperClient _keeper;
    private readonly CgroupLayout _cgroups = CgroupLayout.Read();
    private readonly ConcurrentDictionary<string, Container> _containers = new(StringComparer.Ordinal);

    private ContainerEngine(EngineOptions options)
    {
        _options = options;
        _runtime = new RuntimeCommand(options);
        _state = new RuntimeState(options);
        _keeper = new KeeperClient(options, _runtime, Reconcile, Note);
        Volumes = new(options.Volumes, options.PoolBytes) { HasEnded = id => Find(id)?.State == ContainerState.Ended };
        Users = new UserNamespaces(Path.Combine(options.RunDirectory, "users"), _containers);
        Trials = new IsolationTrials(this, options);
        StartRoom = new StartRoom(options);
        IdleGroup = new IdleGroup(_cgroups, "/" + options.IdleCgroupParent);
    }

    public VolumeStore Volumes { get; }

    public LogForwarding LogDrivers { get; } = new LogForwarding();

    public ServedVolumes Served { get; } = new ServedVolumes();

    public UserNamespaces Users { get; }

    public IsolationTrials Trials { get; }

    public StartRoom StartRoom { get; }

    /// <inheritdoc cref="EngineOptions.MemoryBytes"/>
    public long? MemoryBytes => _options.MemoryBytes;

    /// <inheritdoc cref="EngineOptions.OomScore"/>
    public int UsualOomScore => _options.OomScore ?? 0;

    public ICollection<Container> Containers => _containers.Values;

    /// <summary>The reason why the memory of all containers together is not limited, or null.</summary>
    public string? MemoryProblem { get; private set; }

    internal RuntimeCommand Runtime => _runtime;

    internal KeeperClient Keeper => _keeper;

    internal int KeeperPid => _keeper.KeeperPid;

    public Container? Find(string id) => _containers.GetValueOrDefault(id);

    /// <summary>Opens the engine and finds the containers that ran before the agent restarted. Some of them may have
    /// ended meanwhile.</summary>
    public static async Task<ContainerEngine> OpenAsync(EngineOptions options)
    {
        // Other users of the machine must not enter these directories. The files of containers may include secrets, and
        // set-uid programs that would give any user the rights of root.
        Directory.CreateDirectory(options.Containers, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        Directory.CreateDirectory(options.Volumes, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        Directory.CreateDirectory(options.RuntimeRoot);
        var engine = new ContainerEngine(options);
        foreach (var directory in Directory.EnumerateDirectories(options.Containers))
            engine.Recover(directory);
        engine.Volumes.UnmountUnused();
        engine.Volumes.RecoverPool();
        foreach (var record in engine.Volumes.FreezeRecords)
            FrozenContainers.Thaw(engine, record);
        // Delete the remains of old volumes in the background. For a large volume this takes long, and containers need
        // not wait for it.
        engine.Volumes.RemoveLeftoversAsync().Detach();
        await engine._keeper.OpenAsync();
        engine.LimitMemory();
        // The keeper may be older than this process, so it has not inherited its score.
        if (options.OomScore is not null)
            OomScore.TryProtect($"{engine.KeeperPid}");
        foreach (var container in engine.Containers.Where(c => c.State == ContainerState.Running))
            await ExecGroup.EndAbandonedAsync(engine.CgroupPathOf(container));
        foreach (var container in engine.Containers.Where(c => c.State != ContainerState.Created))
            engine.ForwardLog(container);
        return engine;
    }

    /// <summary>Creates a container without starting it. This writes the files that the runtime needs.</summary>
    /// <exception cref="ContainerException">The options need something that does not exist. The message names
    /// it.</exception>
    public Container Create(ContainerOptions options)
    {
        var directory = Path.Combine(_options.Containers, options.Id);
        if (Directory.Exists(directory))
            throw new ContainerException($"container {options.Id} exists");
        Directory.CreateDirectory(directory);
        try
        {
            if (options.IsIdle)
                IdleGroup.Prepare();
            LimitMemory();
            var record = new Bundle(_options, Volumes, Users, directory).Write(options);
            record.Save(Container.RecordPath(directory));
            return _containers[options.Id] = new Container(directory, record);
        }
        catch
        {
            Volumes.Leave(options.Id);
            Users.Release(options.Id);
            FileTree.DeleteLeftover(directory);
            throw;
        }
    }

    // The parent cgroups are removed whenever they are empty, so the limit is set again for each container.
    private void LimitMemory()
    {
        if (_options.MemoryBytes is { } bytes)
            MemoryProblem = MemoryCeiling.Ensure(_cgroups, CgroupPath, bytes)
                ?? MemoryCeiling.Ensure(_cgroups, IdleGroup.Path, bytes);
    }

    /// <summary>Prepares another run of a container that does not run. Its files, volumes and log stay. The returned
    /// object represents the new run and can be started. The old object still describes the earlier run.</summary>
    /// <exception cref="ContainerException">The container runs, or the options need something that does not
    /// exist.</exception>
    public async Task<Container> RenewAsync(Container container, ContainerOptions options)
    {
        if (container.State is not (ContainerState.Created or ContainerState.Ended))
            throw new ContainerException($"container {container.Id} cannot be started: it is {container.State}");
        if (container.State == ContainerState.Ended)
            await _state.DeleteAsync(container.Record);
        var record = new Bundle(_options, Volumes, Users, container.Directory).Write(options) with
        {
            CreatedAtUnixMs = container.Record.CreatedAtUnixMs,
        };
        record.Save(Container.RecordPath(container.Directory));
        return _containers[container.Id] = new Container(container.Directory, record);
    }

    /// <summary>Prepares another run of an ended container with the options that it has.</summary>
    public async Task<Container> RenewAsync(Container container)
    {
        await container.Ended;
        await _state.DeleteAsync(container.Record);
        var record = container.Record with
        {
            State = ContainerState.Created,
            StartedAtUnixMs = 0,
            Process = null,
            Exit = null,
        };
        record.Save(Container.RecordPath(container.Directory));
        return _containers[container.Id] = new Container(container.Directory, record);
    }

    /// <summary>Removes the cgroup and the runtime state of an ended container. Its files stay, so that it can be
    /// started again.</summary>
    public async Task ReleaseProcessAsync(Container container)
    {
        await container.Ended;
        await _state.DeleteAsync(container.Record);
        Volumes.Leave(container.Id);
    }

    /// <summary>
    /// Renews the leases of all containers that have one. A lease limits how long a container may run without a
    /// renewal. When it ends, the process that supervises containers (`orc-runtime keeper`) stops the container.
    /// </summary>
    /// <param name="fromMs">The new start of the leases, by the <see cref="BootClock"/>.</param>
    public void Renew(long fromMs) => _keeper.Renew(fromMs);

    /// <summary>Renews the lease of one container.</summary>
    public void Renew(string id, long fromMs) => _keeper.Renew(id, fromMs);

    /// <returns>Completes when the container's process runs.</returns>
    /// <exception cref="ContainerException">The container cannot be started. Its state is now Ended, and the message is
    /// that of the runtime.</exception>
    public Task StartAsync(Container container) => StartAsync(container, null);

    /// <summary>
    /// Starts the container like <see cref="StartAsync(Container)"/>, with a lease. When the lease ends without
    /// renewal, the process that supervises containers (`orc-runtime keeper`) kills the container. This works even if
    /// the agent no longer runs.
    /// </summary>
    /// <param name="container">A container in the state Created.</param>
    /// <param name="lease">The lease, or null if the container may run without a time limit.</param>
    public async Task StartAsync(Container container, ContainerLease? lease)
    {
        await container.Gate.WaitAsync();
        try
        {
            if (container.State != ContainerState.Created)
                throw new ContainerException($"container {container.Id} cannot be started: it is {container.State}");
            container.Become(container.Record with { State = ContainerState.Starting });
            BecomeRunning(container, await _keeper.StartAsync(new StartRequest(
                container.Id, container.Directory, container.LogPath, LogBytesMax(container), LogFilesMax(container), (InputMode)container.Record.Input)
            {
                LeaseMs = lease?.LengthMs ?? 0,
                LeaseFromMs = lease?.FromMs ?? 0,
                GraceMs = lease?.GraceMs ?? 0,
                StopSignal = container.Record.StopSignal,
            }));
            ForwardLog(container);
        }
        catch (ContainerException e) when (container.State == ContainerState.Starting)
        {
            var message = StartFailure.Explain(e.Message, container.Record.ForeignPlatform);
            container.End(new ContainerExit(127, 0, false, Now, message + await FailureToDeleteAsync(container)));
            if (message != e.Message)
                throw new ContainerException(message);
            throw;
        }
        finally
        {
            container.Gate.Release();
        }
    }

    /// <summary>Removes the cgroup, runtime state and writable layer of an ended container. Its record and log
    /// stay.</summary>
    /// <param name="keepsFiles">True if the writable layer becomes a <see cref="KeptLayer"/>.</param>
    public async Task ReleaseAsync(Container container, bool keepsFiles = false)
    {
        await container.Ended;
        if (container.IsReleased)
            return;
        await _state.DeleteAsync(container.Record);
        Volumes.Leave(container.Id);
        if (keepsFiles)
            KeptLayer.PutAside(container);
        await Task.Run(() => Bundle.DeleteWritableLayer(container.Directory));
    }

    /// <summary>Kills the container if it runs, and removes all its files and its log. If <paramref name="ownVolumes"/>
    /// is true, volumes that were created for this container alone are removed, too.</summary>
    public async Task RemoveAsync(Container container, bool ownVolumes = true)
    {
        this.KillIfFrozen(container);
        await container.StopAsync(TimeSpan.Zero);
        await LogDrivers.ForgetAsync(container.Id);
        await _state.DeleteAsync(container.Record);
        await Task.Run(() => Forget(container, ownVolumes));
    }

    /// <summary>
    /// Stops and removes all containers. Their volumes stay. The process that supervises containers (`orc-runtime
    /// keeper`) ends by itself when it has no containers and no program is connected to it.
    /// </summary>
    /// <param name="grace">Containers that still run after this time are killed.</param>
    public async Task RemoveAllAsync(TimeSpan grace)
    {
        await Task.WhenAll(Containers.Select(async container =>
        {
            this.KillIfFrozen(container);
            await container.StopAsync(grace);
            await RemoveAsync(container, ownVolumes: false);
        }));
        Volumes.UnmountUnused();
        Volumes.Pool.Close();
    }

    /// <exception cref="ContainerException">The container does not run, or it has no such user.</exception>
    public ExecSession Exec(Container container, ExecOptions options)
    {
        if (container.State != ContainerState.Running || container.Record.Process is null)
            throw new ContainerException($"container {container.Id} does not run: it is {container.State}");
        if (options.IsPrivileged && container.Record.Isolation != IsolationLevel.None)
            throw new ContainerException($"container {container.Id} is isolated, so it runs no privileged commands");
        // Snapshots of a group freeze its containers for a moment, which must fail no health check.
        options = ExecSession.AddUsualVariables(options, container.Record) with
        {
            WaitsIfFrozen = !container.IsFrozen && container.Record.Volumes.Any(Volumes.IsPooled),
        };
        return ExecSession.Start(_runtime, container.Record, options, CgroupPathOf(container), _options.RunDirectory);
    }

    /// <summary>Changes the limits of a running container. Only limits that differ from <paramref name="before"/> are
    /// written.</summary>
    /// <exception cref="ContainerException">The kernel refuses a value, for example a memory limit below the current
    /// use.</exception>
    public Task UpdateAsync(Container container, ContainerLimits before, ContainerLimits limits)
    {
        var level = container.Record.Isolation;
        var change = BundleConfig.ChangeOf(Gvisor.Widen(before, level), Gvisor.Widen(limits, level));
        return _runtime.RunAsync(["update", "--resources", "-", container.Id], change.ToJson());
    }

    /// <summary>Attaches a client to the container's stdin, stdout and stderr. Attach before the start to receive all
    /// output.</summary>
    /// <exception cref="ContainerException">The container has ended.</exception>
    public Task<AttachSession> AttachAsync(
        Container container, bool input, CancellationToken cancellationToken = default) =>
        AttachAsync(container, input, isLossless: false, cancellationToken);

    /// <summary>With <paramref name="isLossless"/>, the container waits for a slow client, as for a pipe.</summary>
    public Task<AttachSession> AttachAsync(
        Container container, bool input, bool isLossless, CancellationToken cancellationToken) =>
        container.State == ContainerState.Ended
            ? throw new ContainerException($"container {container.Id} has ended")
            : AttachSession.OpenAsync(
                _keeper.SocketPath,
                new(container.Id, input, container.State != ContainerState.Running) { IsLossless = isLossless },
                cancellationToken);

    /// <summary>Sets the size of the container's terminal. Does nothing if the container has no terminal.</summary>
    public void Resize(Container container, int columns, int rows) => _keeper.Resize(container.Id, columns, rows);

    /// <summary>Lists the processes of all containers and builds, and their keeper.</summary>
    public IEnumerable<int> ListProcesses() =>
        new[] { CgroupPath, IdleGroup.Path }.SelectMany(path => new Cgroup(_cgroups, path).SettledProcesses());

    public ContainerCgroup CgroupOf(Container container) => new(CgroupPathOf(container));

    /// <summary>Disconnects from the process that supervises containers (`orc-runtime keeper`). The containers continue
    /// to run.</summary>
    public void Dispose()
    {
        LogDrivers.Dispose();
        _keeper.Dispose();
    }

    private void ForwardLog(Container container)
    {
        if (container.Record.LogDriver is { } driver)
            LogDrivers.Follow(container.Id, driver, container.LogPath, container.Ended);
    }

    /// <summary>The parent cgroup of all containers with <see cref="ContainerOptions.IsIdle"/>.</summary>
    internal IdleGroup IdleGroup { get; }

    /// <summary>The parent cgroup of all other containers.</summary>
    internal string CgroupPath => "/" + _options.CgroupParent;

    private string CgroupPathOf(Container container) =>
        _options.CgroupPathOf(container.Id, container.Record.IsIdle);

    private long LogBytesMax(Container container) => container.Record.LogBytesMax > 0 ? container.Record.LogBytesMax : _options.LogBytesMax;

    private int LogFilesMax(Container container) =>
        container.Record.LogFilesMax != 0 ? container.Record.LogFilesMax : _options.LogFilesMax;

    private static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    private void Forget(Container container, bool ownVolumes)
    {
        Volumes.Leave(container.Id);
        Users.Release(container.Id);
        foreach (var volume in ownVolumes ? container.Record.OwnVolumes : [])
            Volumes.Remove(volume);
        FileTree.DeleteLeftover(container.Directory);
        _containers.TryRemove(container.Id, out _);
    }

    private static void BecomeRunning(Container container, RunningProcess process) => container.Become(container.Record with
    {
        State = ContainerState.Running,
        StartedAtUnixMs = Now,
        Process = new ProcessMark(process.Pid, process.StartTime),
    });

    private void Note(Ended ended)
    {
        if (Find(ended.Id) is { } container)
            EndAsync(container, new ContainerExit(
                ended.ExitCode, ended.Signal, ended.OomKilled, ended.FinishedAtUnixMs,
                ended.ExitCode < 0 ? RuntimeState.Unseen : null)).Detach();
    }

    private static async Task EndAsync(Container container, ContainerExit exit)
    {
        // A container can end before this engine has recorded its start. So wait until the start is recorded. Otherwise
        // the record of the start would replace that of the end, and the container would be shown as running.
        await container.Gate.WaitAsync();
        if (container.State != ContainerState.Ended)
            container.End(exit);
        container.Gate.Release();
    }

    /// <summary>Corrects the recorded states of containers after a connection to the process that supervises them
    /// (`orc-runtime keeper`). They may have started or ended while the engine was not connected.</summary>
    private void Reconcile(IReadOnlyDictionary<string, RunningProcess> kept)
    {
        foreach (var container in _containers.Values)
        {
            if (container.State == ContainerState.Starting && container.Gate.CurrentCount > 0)
                RecoverStartAsync(container, kept.TryGetValue(container.Id, out var held) ? held : null).Detach();
            else if (container.State == ContainerState.Running && !kept.ContainsKey(container.Id))
                FindEndAsync(container).Detach();
        }
    }

    /// <summary>
    /// Ends a container that the process `orc-runtime keeper` no longer supervises. If the file exit.json does not say
    /// how the container ended, its process is killed, because no container may run without supervision.
    /// </summary>
    private async Task FindEndAsync(Container container)
    {
        if (_state.ReadExit(container.Id) is { } exit)
        {
            await EndAsync(container, exit);
            return;
        }
        container.Signal(Signals.Kill);
        var cause = "its machine has restarted, or its keeper is gone" + await FailureToDeleteAsync(container);
        await EndAsync(container, new ContainerExit(137, Signals.Kill, false, Now, cause) { IsLost = true });
    }

    /// <summary>Kills the container's remaining processes, and removes its runtime state and cgroup.</summary>
    /// <returns>An empty text, or the error if this failed. The caller appends it to another message.</returns>
    private async Task<string> FailureToDeleteAsync(Container container)
    {
        try
        {
            await _state.DeleteAsync(container.Record);
            return "";
        }
        catch (ContainerException e)
        {
            return "; " + e.Message;
        }
    }

    private void Recover(string directory)
    {
        var id = Path.GetFileName(directory);
        if (ContainerRecord.Load(Container.RecordPath(directory)) is { } record)
        {
            _containers[id] = new Container(directory, record);
            if (record.State != ContainerState.Ended)
                Volumes.Recover(id, record.Volumes);
            return;
        }
        // If there is no record, the agent was killed while it created the container. The container never ran, so
        // delete its volumes, too. If the record exists but is damaged, keep the volumes, because they may contain
        // data.
        if (!File.Exists(Container.RecordPath(directory)))
            foreach (var volume in Volumes.Names.Where(n => n.StartsWith(id + ".", StringComparison.Ordinal)))
                Volumes.Remove(volume);
        FileTree.DeleteLeftover(directory);
    }

    /// <summary>
    /// Finds out the result of a start that was requested before the agent restarted, and records it.
    /// </summary>
    private async Task RecoverStartAsync(Container container, RunningProcess? held)
    {
        await container.Gate.WaitAsync();
        try
        {
            if (held is { Pid: 0 })
                held = await _keeper.ExpectAsync(container.Id);
            if (held is { } running)
                BecomeRunning(container, running);
            else if (_state.ReadExit(container.Id) is { } exit)
                container.End(exit);
            else
                await ForgetStartAsync(container);
        }
        catch (ContainerException e)
        {
            container.End(new ContainerExit(127, 0, false, Now, e.Message));
        }
        finally
        {
            container.Gate.Release();
        }
    }

    /// <summary>
    /// Resets the container to the state Created, so that it can be started again. This is needed if the process that
    /// supervises containers (`orc-runtime keeper`) never got the request to start it. It is also needed if that
    /// process was killed during the start.
    /// </summary>
    private async Task ForgetStartAsync(Container container)
    {
        await _state.DeleteAsync(container.Record);
        container.Become(container.Record with { State = ContainerState.Created });
    }
}
