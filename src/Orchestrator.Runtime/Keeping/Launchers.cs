using Microsoft.Win32.SafeHandles;
using Orchestrator.Keeping;
using Orchestrator.Linux;
using Orchestrator.Linux.Tapes;
using Orchestrator.Runtime.Containers;

namespace Orchestrator.Runtime.Keeping;

/// <summary>
/// The launchers: processes that start containers for the keeper, which supervises containers. Reading config.json
/// takes memory that the keeper would never release. Several launchers run in parallel, and end after some time without
/// work. The containers become children of the keeper.
/// </summary>
internal sealed class Launchers(Keeper keeper, KeeperOptions options) : IDisposable
{
    private readonly List<LauncherProcess> _all = [];
    private readonly Queue<KeptContainer> _waiting = new();
    private readonly int _max = Math.Clamp(Environment.ProcessorCount, 2, 8);

    public int Count => _all.Count;

    public bool AreIdle => _waiting.Count == 0 && AreBetweenStarts;

    /// <summary>True if no launcher is starting a container.</summary>
    public bool AreBetweenStarts => _all.TrueForAll(l => l.Container is null);

    /// <summary>
    /// True while the keeper waits to replace its program. Launchers then start no further containers.
    /// </summary>
    public bool Paused { get; set; }

    public void Start(KeptContainer container)
    {
        _waiting.Enqueue(container);
        Next();
    }

    public void Next()
    {
        while (!Paused && _waiting.Count > 0)
            if (_all.Find(l => l.Container is null) is { } idle)
                GiveNext(idle);
            else if (Add() is { } fresh)
                fresh.Launch(_waiting.Dequeue());
            else
                return;
    }

    /// <summary>
    /// The containers whose start has not begun. If the keeper replaces its program, the new program starts them.
    /// </summary>
    public IEnumerable<KeptContainer> Waiting => _waiting;

    public void Remove(LauncherProcess launcher)
    {
        _all.Remove(launcher);
        Next();
    }

    public void Dispose()
    {
        foreach (var launcher in _all.ToArray())
            launcher.Close();
        _all.Clear();
    }

    // Gives the next container to an idle launcher. If the launcher is about to end, it accepts no request. It is then
    // removed, and the container waits for another launcher.
    private void GiveNext(LauncherProcess idle)
    {
        if (idle.TryLaunch(_waiting.Peek()))
        {
            _waiting.Dequeue();
            return;
        }
        idle.Close();
        _all.Remove(idle);
    }

    private LauncherProcess? Add()
    {
        if (_all.Count == _max)
            return null;
        var (ours, theirs) = MessageSocket.CreatePair();
        using var channel = LaunchPipes.MoveUp(theirs);
        string[] arguments = ["orc-runtime", "--root", options.Root, OwnVerbs.Launch, options.Program];
        Launcher.Launch(KeeperSteps.Launcher(channel.Number(), options.Image.Number(), arguments), channel.Number(), new CloneOptions()).Dispose();
        FileDescriptors.SetNonBlocking(ours.Number());
        var launcher = new LauncherProcess(keeper, this, ours);
        _all.Add(launcher);
        keeper.Loop.Watch(launcher, PollEvents.Readable);
        return launcher;
    }
}

/// <summary>The keeper's connection to one launcher, a process that starts containers.</summary>
internal sealed class LauncherProcess(Keeper keeper, Launchers all, SafeFileHandle socket) : EventSource
{
    private static readonly byte[] s_buffer = new byte[KeeperProtocol.MessageMax];

    public override int Descriptor => socket.Number();

    /// <summary>The container that the launcher is starting; null if it has no work.</summary>
    public KeptContainer? Container { get; private set; }

    /// <summary>
    /// Starts a container with a new launcher. If even this launcher accepts no request, the start counts as failed,
    /// because another one would fail in the same way.
    /// </summary>
    public void Launch(KeptContainer container)
    {
        if (TryLaunch(container))
            return;
        Container = container;
        End();
    }

    /// <returns>False if the launcher accepts no more requests.</returns>
    public bool TryLaunch(KeptContainer container)
    {
        if (!MessageSocket.TrySend(Descriptor, container.Request.Write(s_buffer)))
            return false;
        Container = container;
        return true;
    }

    public override void Ready(PollEvents events)
    {
        Span<int> descriptors = stackalloc int[MessageSocket.DescriptorsMax];
        var count = MessageSocket.Receive(Descriptor, s_buffer, descriptors, out var descriptorCount);
        if (count == 0)
            End();
        else if (count > 0)
            HandleAnswer(new MessageReader(s_buffer.AsSpan(0, count)), descriptors[..descriptorCount]);
    }

    public void Close()
    {
        keeper.Loop.Watch(this, PollEvents.None);
        socket.Dispose();
    }

    private void HandleAnswer(MessageReader message, ReadOnlySpan<int> descriptors)
    {
        var container = Container!;
        Container = null;
        if (message.Kind == MessageKind.Failed)
            keeper.FailedToStart(container, Refusal.Read(message).Message);
        else
            keeper.HasStarted(container, LaunchAnswer.Read(message), descriptors);
        all.Next();
    }

    // Handles the end of a launcher, a process that starts containers. An idle launcher ends by itself after some time.
    // If it was starting a container, it was killed, and the start has failed.
    private void End()
    {
        Close();
        if (Container is { } container)
            keeper.FailedToStart(container, "its launcher ended without an answer");
        all.Remove(this);
    }
}

/// <summary>
/// The report of a launcher, a process that starts containers, after a successful start. The message carries
/// descriptors: output, errors (only without a terminal), and input.
/// </summary>
internal readonly record struct LaunchAnswer(RunningProcess Process, bool HasTerminal, bool HasInput, string CgroupPath)
{
    public ReadOnlySpan<byte> Write(Span<byte> buffer)
    {
        var message = new MessageWriter(buffer, MessageKind.Started);
        message.Put(Process.Id);
        message.Put(Process.Pid);
        message.Put((long)Process.StartTime);
        message.Put(HasTerminal);
        message.Put(HasInput);
        message.Put(CgroupPath);
        return message.Message;
    }

    public static LaunchAnswer Read(MessageReader message) =>
        new(new RunningProcess(message.Text(), message.Number(), (ulong)message.LongNumber()), message.Flag(), message.Flag(), message.Text());
}
