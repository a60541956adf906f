using System.Collections.Concurrent;
using Microsoft.Win32.SafeHandles;
using Orchestrator.Keeping;
using Orchestrator.Linux;

namespace Orchestrator.Engine.Containers;

/// <summary>
/// The engine's connection to the keeper (`orc-runtime keeper`). This process starts and supervises all containers of
/// the machine, as containerd-shim does for Docker. If no keeper answers, this class starts one. If the program
/// orc-runtime was replaced by another version, the keeper is upgraded.
/// </summary>
/// <param name="options">The settings of the engine.</param>
/// <param name="runtime">Starts the keeper.</param>
/// <param name="reconcile">Called after each connection with all containers that the keeper supervises, by id.</param>
/// <param name="ended">Called when a container has ended.</param>
internal sealed class KeeperClient(
    EngineOptions options, RuntimeCommand runtime, Action<IReadOnlyDictionary<string, RunningProcess>> reconcile, Action<Ended> ended) : IDisposable
{
    private const int FailedStartsMax = 10;

    private static readonly TimeSpan s_retry = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    private readonly ConcurrentDictionary<string, TaskCompletionSource<RunningProcess>> _starts = new(StringComparer.Ordinal);
    private readonly Lock _sending = new();
    private readonly byte[] _sent = new byte[KeeperProtocol.MessageMax];
    private SafeFileHandle? _socket;
    private Thread? _thread;
    private volatile int _version;
    private long _renewedFromMs;
    private volatile bool _disposed;

    public string SocketPath { get; } = Path.Combine(options.RuntimeRoot, KeeperProtocol.SocketName);

    public int KeeperPid { get; private set; }

    private bool IsOutdated => _version < KeeperProtocol.Version;

    /// <returns>Completes when this class is connected to a keeper and has passed its list of containers to the
    /// engine.</returns>
    /// <exception cref="ContainerException">The keeper could not be started.</exception>
    public async Task OpenAsync()
    {
        var socket = await Task.Run(Connect);
        var listed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _thread = new Thread(() => Run(socket, listed)) { IsBackground = true, Name = "keeper" };
        _thread.Start();
        await listed.Task;
    }

    /// <returns>The container's process, once it runs.</returns>
    /// <exception cref="ContainerException">The container could not be started. The message is that of the
    /// runtime.</exception>
    public async Task<RunningProcess> StartAsync(StartRequest request)
    {
        await AwaitUpgradeAsync();
        var start = ExpectAsync(request.Id);
        lock (_sending)
            Send(request.Write(_sent));
        return await start;
    }

    /// <summary>Renews the leases of all containers that have one. A lease limits how long a container may run without
    /// a renewal. When it ends, the keeper process stops the container.</summary>
    /// <param name="fromMs">The new start of the leases, by the <see cref="BootClock"/>.</param>
    public void Renew(long fromMs)
    {
        lock (_sending)
        {
            _renewedFromMs = fromMs;
            // The renewal follows the first answer that has the present version.
            if (IsOutdated)
                Send([(byte)MessageKind.Hello]);
            SendRenewal();
        }
    }

    /// <summary>Waits for the result of a start that this engine or an earlier one requested.</summary>
    /// <exception cref="ContainerException">The container could not be started. The message is that of the
    /// runtime.</exception>
    public async Task<RunningProcess> ExpectAsync(string id)
    {
        var start = _starts.GetOrAdd(id, _ => new TaskCompletionSource<RunningProcess>(TaskCreationOptions.RunContinuationsAsynchronously));
        try
        {
            return await start.Task.WaitAsync(s_patience);
        }
        catch (TimeoutException)
        {
            throw new ContainerException(
                $"container {id}: the process `orc-runtime keeper`, which supervises containers, did not start it "
                + $"within {s_patience.TotalSeconds} s; the machine may be overloaded");
        }
        finally
        {
            _starts.TryRemove(id, out _);
        }
    }

    public void Resize(string id, int columns, int rows)
    {
        lock (_sending)
            Send(new Resize(id, columns, rows).Write(_sent));
    }

    /// <summary>Disconnects from the keeper process, which continues to run.</summary>
    public void Dispose()
    {
        _disposed = true;
        lock (_sending)
        {
            if (_socket is { IsClosed: false })
                MessageSocket.Shutdown(_socket.Number());
        }
        _thread?.Join();
    }

    private void Run(SafeFileHandle socket, TaskCompletionSource listed)
    {
        for (var first = true; !_disposed; first = false)
        {
            if (!first && TryConnect() is { } next)
                socket = next;
            else if (!first)
            {
                Thread.Sleep(s_retry);
                continue;
            }
            using (socket)
                Converse(socket, listed);
            FailStarts();
        }
    }

    private void Converse(SafeFileHandle socket, TaskCompletionSource listed)
    {
        lock (_sending)
        {
            if (_disposed)
                return;
            _socket = socket;
            Send([(byte)MessageKind.Hello]);
        }
        var kept = new Dictionary<string, RunningProcess>(StringComparer.Ordinal);
        var buffer = new byte[KeeperProtocol.MessageMax];
        int count;
        while ((count = MessageSocket.Receive(socket.Number(), buffer, [], out _)) > 0)
        {
            var message = new MessageReader(buffer.AsSpan(0, count));
            if (message.Kind == MessageKind.Listed)
            {
                reconcile(kept);
                listed.TrySetResult();
            }
            else
                Take(message, kept);
        }
    }

    private void Take(MessageReader message, Dictionary<string, RunningProcess> kept)
    {
        switch (message.Kind)
        {
            case MessageKind.Welcome:
                var welcome = Welcome.Read(message);
                (KeeperPid, _version) = (welcome.Pid, welcome.Version);
                kept.Clear();
                lock (_sending)
                    SendRenewal();
                if (welcome.Program != ProcessImage.Identity(options.RuntimePath))
                    Upgrade();
                break;
            case MessageKind.Kept:
                var held = RunningProcess.Read(message);
                kept[held.Id] = held;
                break;
            case MessageKind.Started:
                var started = RunningProcess.Read(message);
                if (_starts.TryGetValue(started.Id, out var start))
                    start.TrySetResult(started);
                break;
            case MessageKind.Failed:
                var failed = Refusal.Read(message);
                if (_starts.TryGetValue(failed.Id, out var asked))
                    asked.TrySetException(new ContainerException(failed.Message));
                break;
            case MessageKind.Ended:
                ended(Ended.Read(message));
                break;
        }
    }

    /// <summary>Waits until the keeper process has the present version. An earlier keeper is upgraded after the
    /// connection, but does not report when that is done. So this asks for its version until it has changed.</summary>
    public async Task AwaitUpgradeAsync()
    {
        for (var since = BootClock.NowMs; IsOutdated; await Task.Delay(s_retry))
        {
            if (BootClock.NowMs - since > s_patience.TotalMilliseconds)
                throw new ContainerException(
                    "the process `orc-runtime keeper` still runs an earlier version; restart the agent to upgrade it");
            lock (_sending)
                Send([(byte)MessageKind.Hello]);
        }
    }

    /// <summary>Renews the lease of one container. The caller repeats this often, so a lost message does no harm.
    /// </summary>
    public void Renew(string id, long fromMs)
    {
        lock (_sending)
        {
            // The keeper does not tell when its upgrade is done, so it is asked for its version again.
            if (IsOutdated)
            {
                Send([(byte)MessageKind.Hello]);
                return;
            }
            var message = new MessageWriter(_sent, MessageKind.RenewOne);
            message.Put(fromMs);
            message.Put(id);
            Send(message.Message);
        }
    }

    /// <inheritdoc cref="MessageKind.ThawAt"/>
    public void ThawAt(string id, long atMs)
    {
        lock (_sending)
        {
            var message = new MessageWriter(_sent, MessageKind.ThawAt);
            message.Put(atMs);
            message.Put(id);
            Send(message.Message);
        }
    }

    private void SendRenewal()
    {
        if (IsOutdated || _renewedFromMs == 0)
            return;
        var message = new MessageWriter(_sent, MessageKind.Renew);
        message.Put(_renewedFromMs);
        Send(message.Message);
    }

    private void Upgrade()
    {
        lock (_sending)
        {
            var message = new MessageWriter(_sent, MessageKind.Upgrade);
            message.Put(options.RuntimePath);
            Send(message.Message);
        }
    }

    // Sends a message to the keeper process and ignores errors, because the thread that reads from the keeper notices
    // when it is gone.
    private void Send(ReadOnlySpan<byte> message)
    {
        if (_socket is { IsClosed: false } socket)
            MessageSocket.Send(socket.Number(), message);
    }

    // Reports an error to all callers that wait for a start, because the keeper process was killed. After the next
    // connection, the new keeper's list shows which containers run.
    private void FailStarts()
    {
        foreach (var start in _starts.Values.Where(s => !_disposed || !s.TrySetCanceled()))
            start.TrySetException(new ContainerException(
                "the process `orc-runtime keeper`, which supervises the container, was killed while it started it"));
    }

    private SafeFileHandle? TryConnect()
    {
        try
        {
            return Connect();
        }
        catch (ContainerException)
        {
            return null;
        }
    }

    private SafeFileHandle Connect()
    {
        for (var attempt = 0; ; attempt++)
        {
            try
            {
                return MessageSocket.Connect(SocketPath);
            }
            catch (LinuxException e) when (e.Errno is Errno.ENOENT or Errno.ECONNREFUSED)
            {
                if (attempt == 20)
                    throw new ContainerException(
                        $"the process `orc-runtime keeper` does not answer at {SocketPath}: {e.Message}", e);
                // Wait before the next attempt. An idle keeper process ends by itself, and no other can start until it
                // has released its lock.
                if (attempt > 0)
                    Thread.Sleep(s_retry);
                StartKeeper(mayFail: attempt < FailedStartsMax);
            }
        }
    }

    private void StartKeeper(bool mayFail)
    {
        try
        {
            runtime.StartKeeper();
        }
        catch (ContainerException) when (mayFail)
        {
            // A keeper that is ending removes its cgroup, also if the next one is about to enter it.
        }
    }
}
