using Microsoft.Win32.SafeHandles;
using Orchestrator.Keeping;
using Orchestrator.Linux;
using Orchestrator.Linux.Cgroups;

namespace Orchestrator.Runtime.Keeping;

/// <summary>
/// Supervises the containers of one machine, as containerd-shim does for Docker. It is the parent of their first
/// processes, writes their logs and keeps their terminals open. Engines, the programs that request containers, may
/// connect and disconnect at any time. One thread does everything except writing to the disk, and it never waits for
/// other programs.
/// </summary>
internal sealed class Keeper : IDisposable
{
    private const int IdleMs = 1000, QuietMs = 1000;

    /// <summary>
    /// The keeper collects garbage after it has allocated this many bytes. Otherwise a container that restarts again
    /// and again would make its memory grow.
    /// </summary>
    private const long CollectEveryBytes = 256 * 1024;

    private static readonly byte[] s_message = new byte[KeeperProtocol.MessageMax];

    private readonly KeeperOptions _options;
    private readonly Dictionary<string, KeptContainer> _containers = new(StringComparer.Ordinal);
    private readonly Dictionary<int, KeptContainer> _byPid = [];

    // A short-lived container may end before the launcher, the process that started it, has reported the start. Its
    // exit status is kept here, by pid, until that report arrives.
    private readonly Dictionary<int, ExitStatus> _early = [];
    private readonly List<KeeperConnection> _connections = [];
    private readonly List<KeptContainer> _waitForLog = [];
    private readonly EndedChildren _children;
    private readonly LogProgress _progress;
    private readonly Launchers _launchers;
    private readonly ContainerEnds _ends;
    private readonly Leases _leases;
    private readonly (nint, nint) _code = ProcessImage.FindCode();
    private KeeperListener? _listener;
    private string? _successor;
    private long _collectedBytes;

    public Keeper(KeeperOptions options)
    {
        _options = options;
        _launchers = new Launchers(this, options);
        var layout = CgroupLayout.Read();
        _ends = new ContainerEnds(options.Root, layout);
        _children = new EndedChildren(this);
        _progress = new LogProgress(this);
        _leases = new Leases(this, layout);
        Loop.Watch(_leases, PollEvents.Readable);
        Loop.Watch(_children, PollEvents.Readable);
        Loop.Watch(_progress, PollEvents.Readable);
    }

    public EventLoop Loop { get; } = new();

    public LogWriter LogWriter { get; } = new();

    public IReadOnlyCollection<KeptContainer> Containers => _containers.Values;

    public IReadOnlyList<KeeperConnection> Connections => _connections;

    /// <summary>True while an engine is connected to the keeper.</summary>
    public bool HasEngine => _connections.Exists(c => c.IsControl);

    public KeptContainer? Find(string id) => _containers.GetValueOrDefault(id);

    public void Listen(SafeFileHandle socket)
    {
        _listener = new KeeperListener(this, socket);
        Loop.Watch(_listener, PollEvents.Readable);
    }

    /// <summary>
    /// Runs the event loop. It returns when the keeper has had no containers and no connections for a while.
    /// </summary>
    public void Run()
    {
        var isQuiet = false;
        _leases.Check();
        while (true)
        {
            var isIdle = _containers.Count == 0 && _connections.Count == 0 && _launchers.Count == 0;
            var waitMs = WaitMs(isIdle, isQuiet);
            // While the keeper has nothing to do, its program code need not stay in memory. Release it directly before
            // the wait, because any code that runs later is loaded again.
            if (isQuiet)
                ProcessImage.ForgetCode(_code);
            isQuiet = !Loop.RunOnce(waitMs);
            if (isQuiet && isIdle)
                return;
            FinishLate();
            CollectGarbage();
            if (_successor is not null && _launchers.AreBetweenStarts && LogWriter.IsIdle && _waitForLog.Count == 0)
                ExecuteSuccessor(_successor);
        }
    }

    public KeeperConnection Accept(SafeFileHandle socket)
    {
        var connection = new KeeperConnection(this, socket);
        _connections.Add(connection);
        Loop.Watch(connection, PollEvents.Readable);
        return connection;
    }

    public void Close(KeeperConnection connection)
    {
        if (!_connections.Remove(connection))
            return;
        connection.Close();
        // An engine sends the stop signals to containers whose lease is about to end. If the last engine has
        // disconnected, the keeper must send them itself. So check at once whether some are due.
        if (connection.IsControl)
            _leases.Check();
    }

    public void Welcome(KeeperConnection connection)
    {
        // The new engine gets a list of the containers that this keeper supervises. It kills running containers that
        // are not in the list, because nothing supervises them. An earlier engine may have sent requests to start
        // containers. Handle these first, so that the list is complete.
        foreach (var earlier in _connections.ToArray())
        {
            if (earlier.IsControl && earlier != connection)
                earlier.HandleAll();
        }
        connection.BecomeControl();
        connection.Send(new Welcome(KeeperProtocol.Version, ProcessImage.Pid, _options.Identity).Write(s_message));
        foreach (var container in _containers.Values)
            connection.Send((container.Process ?? new RunningProcess(container.Id, 0, 0)).Write(s_message, MessageKind.Kept));
        connection.Send([(byte)MessageKind.Listed]);
    }

    public void Start(StartRequest request)
    {
        if (_containers.ContainsKey(request.Id))
        {
            SendToEngines(new Refusal(request.Id, $"container {request.Id} exists already")
                .Write(s_message, MessageKind.Failed));
            return;
        }
        var container = new KeptContainer(this, request);
        if (container.LeaseEndsMs <= BootClock.NowMs)
        {
            FailedToStart(container,
                "it is not started, because this machine has not reached the cluster for too long, so the container "
                + "may run elsewhere now");
            return;
        }
        Add(container);
        _launchers.Start(container);
        _leases.Check();
    }

    public void Renew(long fromMs, string? id = null) => _leases.Renew(fromMs, id);

    public void ThawAt(long atMs, string id)
    {
        Find(id)?.ThawsAtMs = atMs;
        _leases.Check();
    }

    public void HasStarted(KeptContainer container, LaunchAnswer answer, ReadOnlySpan<int> descriptors)
    {
        var next = 0;
        var handles = new SafeFileHandle?[descriptors.Length];
        foreach (var descriptor in descriptors)
            handles[next++] = new SafeFileHandle(descriptor, true);
        container.CgroupPath = answer.CgroupPath;
        Hold(container, answer.Process, new ContainerDescriptors(
            handles[0], answer.HasTerminal ? null : handles[1], answer.HasInput ? handles[^1] : null, answer.HasTerminal));
        SendToEngines(answer.Process.Write(s_message, MessageKind.Started));
        foreach (var client in _connections.ToArray())
        {
            if (client.Awaited == container.Id)
                client.Join(container);
        }
        if (_early.Remove(answer.Process.Pid, out var status))
            container.End(status);
        // The container's lease (its time limit without a renewal) may have come near its end during the start. There
        // was no process then that could get the stop signal, so it is sent now.
        _leases.Check();
        ForgetEarly();
    }

    public void FailedToStart(KeptContainer container, string message)
    {
        _containers.Remove(container.Id);
        SendToEngines(new Refusal(container.Id, message).Write(s_message, MessageKind.Failed));
        foreach (var client in _connections.ToArray())
        {
            if (client.Awaited == container.Id)
                client.Refuse(message);
        }
        ForgetEarly();
    }

    public void Add(KeptContainer container) => _containers.Add(container.Id, container);

    /// <summary>
    /// Begins to watch the process and the streams of a running container. An earlier keeper may have started the
    /// process. It is then not a child of this keeper, and <paramref name="adopted"/> is its pidfd.
    /// </summary>
    public void Hold(KeptContainer container, RunningProcess process, ContainerDescriptors descriptors, SafeFileHandle? adopted = null)
    {
        container.BecomeRunning(process, descriptors);
        if (adopted is null)
            _byPid[process.Pid] = container;
        else
            container.Adopt(adopted);
    }

    /// <summary>
    /// Reaps all ended children of the keeper: first processes of containers, and launchers, which start containers.
    /// </summary>
    public void Reap()
    {
        while (Processes.ReapAny() is var (pid, status))
        {
            if (_byPid.Remove(pid, out var container))
                container.End(status);
            else if (!_launchers.AreIdle)
                _early[pid] = status;
        }
    }

    /// <summary>Records the end of a container and reports it to the engines.</summary>
    public void Finish(KeptContainer container, ExitStatus status)
    {
        _containers.Remove(container.Id);
        _waitForLog.Remove(container);
        var ended = _ends.Record(container, status);
        SendToEngines(ended.Write(s_message));
        // Collect garbage after the end of each container, and not only once in each round of the event loop. Hundreds
        // of containers may end in one round, and their garbage would need much memory.
        CollectGarbage();
    }

    public void WaitForLog(KeptContainer container)
    {
        if (!_waitForLog.Contains(container))
            _waitForLog.Add(container);
    }

    public void ResumeAfterLog()
    {
        LogWriter.Progress.Reset();
        foreach (var container in _waitForLog.ToArray())
        {
            if (container.ResumeAfterLog())
                _waitForLog.Remove(container);
        }
    }

    /// <summary>
    /// Replaces this keeper's program as soon as no container is being started and no output waits for the disk.
    /// </summary>
    public void Upgrade(string program)
    {
        _successor = program;
        _launchers.Paused = true;
    }

    public void Dispose()
    {
        _launchers.Dispose();
        LogWriter.Dispose();
        _leases.Dispose();
        Loop.Dispose();
    }

    private void ExecuteSuccessor(string program)
    {
        _successor = null;
        try
        {
            Handover.Execute(_options, program, this, _listener!.Descriptor, _launchers.Waiting);
        }
        catch (IOException e)
        {
            SendToEngines(new Refusal("", $"{program}: {e.Message}").Write(s_message, MessageKind.Refused));
        }
        _launchers.Paused = false;
        _launchers.Next();
    }

    private void SendToEngines(ReadOnlySpan<byte> message)
    {
        for (var i = _connections.Count - 1; i >= 0; i--)
        {
            if (_connections[i].IsControl)
                _connections[i].Send(message);
        }
    }

    private int WaitMs(bool isIdle, bool isQuiet) => NextEndMs() is var end and >= 0 ? end : isIdle ? IdleMs : isQuiet ? -1 : QuietMs;

    private int NextEndMs()
    {
        var next = long.MaxValue;
        foreach (var container in _waitForLog)
        {
            if (container.EndsAt > 0)
                next = Math.Min(next, container.EndsAt);
        }
        return next == long.MaxValue ? -1 : (int)Math.Max(0, next - Environment.TickCount64);
    }

    private void FinishLate()
    {
        for (var i = _waitForLog.Count - 1; i >= 0; i--)
        {
            if (_waitForLog[i] is { EndsAt: > 0 } late && late.EndsAt <= Environment.TickCount64)
                late.Finish();
        }
    }

    private void ForgetEarly()
    {
        if (_launchers.AreIdle)
            _early.Clear();
    }

    private void CollectGarbage()
    {
        var allocated = GC.GetAllocatedBytesForCurrentThread();
        if (allocated - _collectedBytes < CollectEveryBytes)
            return;
        _collectedBytes = allocated;
        GC.Collect();
        ProcessImage.ForgetCode(_code);
    }
}

/// <param name="Root">The runtime's root directory.</param>
/// <param name="CgroupParent">The parent cgroup of the keeper's cgroup and the containers' cgroups.</param>
/// <param name="Program">The path of the program file on the host.</param>
/// <param name="Identity">Identifies the program file that this process runs. After an update, the path has another
/// file.</param>
/// <param name="Image">The open program file, on a mount that containers cannot write to.</param>
/// <param name="Lock">A locked file. It prevents a second keeper for the same root directory.</param>
internal sealed record KeeperOptions(string Root, string CgroupParent, string Program, string Identity, SafeFileHandle Image, SafeFileHandle Lock);
