using System.Net;
using Orchestrator.Agent.Replicas;
using Orchestrator.Engine.Containers;
using Orchestrator.Linux;
using Orchestrator.Model;
using Attachment = Orchestrator.Engine.Networks.Attachment;

namespace Orchestrator.Simulation.Machines;

/// <summary>A container on a simulated machine. It continues when the agent ends, because a keeper holds it as on a
/// real machine.</summary>
internal sealed class SimulatedContainer : IContainer
{
    private readonly SimulatedMachine _machine;
    private readonly TaskCompletionSource<ContainerExit> _ended = new();
    private readonly TaskCompletionSource _started = new();
    private Func<bool> _isUrgent = () => false;
    private long _lastRequestMs;
    private long _lastProcessMs;
    private long _listensMs;

    public SimulatedContainer(SimulatedMachine machine, Assignment assignment)
    {
        (_machine, Assignment) = (machine, assignment);
        Record = new()
        {
            Id = assignment.ReplicaId, ImageDigest = "", State = ContainerState.Created, StopSignal = Signals.Terminate,
            CreatedAtUnixMs = machine.WallMs,
        };
        var addresses = ContainerSetup.Networks(assignment)
            .ToDictionary(n => n.NetworkId, _ => IPAddress.Parse(machine.NextAddress()));
        Attachment = new(Id, "", addresses, null);
    }

    public Assignment Assignment { get; }

    public string Id => Assignment.ReplicaId;

    public string Image => Assignment.Spec.Container.Image;

    public Attachment Attachment { get; init; }

    public ContainerRecord Record { get; private set; }

    public ContainerState State => Record.State;

    public Task<ContainerExit> Ended => _ended.Task;

    /// <summary>The time since boot, which no wrong clock changes.</summary>
    public long? StartedMs { get; private set; }

    /// <inheritdoc cref="StartedMs"/>
    public long? EndedMs { get; private set; }

    public bool IsFrozen => false;

    public int Freezes => 0;

    /// <summary>The container is killed when this lease runs out. Null: it has no lease.</summary>
    public ContainerLease? Lease { get; set; }

    /// <summary>Whether the agent has asked the container to stop.</summary>
    public bool IsToStop { get; set; }

    /// <summary>Whether a user has given up the files that the container still writes to.</summary>
    public bool IsAbandoned { get; set; }

    /// <summary>Whether the liveness and health checks fail for now, although the program is a healthy one.</summary>
    public bool IsAiling { get; set; }

    /// <summary>Whether the readiness probe fails for now, so that the container must get no traffic.</summary>
    public bool IsBusy { get; set; }

    /// <summary>Whether the container still answers requests and may continue with them.</summary>
    public bool HasRequests => _machine.BootMs < _lastRequestMs && !_isUrgent() && !Ended.IsCompleted;

    /// <summary>Whether a process of the container may write to its volumes. Some processes end shortly after the
    /// container.</summary>
    public bool MayWrite =>
        State is ContainerState.Starting or ContainerState.Running || _machine.BootMs < _lastProcessMs;

    /// <summary>The program listens on the targets of the ports with which it was started.</summary>
    public IReadOnlyList<int> OpenPorts => State == ContainerState.Running && _machine.BootMs >= _listensMs
        ? [.. Assignment.Spec.Ports.Select(port => port.Target)] : [];

    /// <summary>Begins to drain the container, which gets no new requests.</summary>
    /// <param name="untilMs">The time since boot at which the last request is answered or times out.</param>
    /// <param name="isUrgent">Returns whether the container must stop at once.</param>
    public void ServeLastRequests(long untilMs, Func<bool> isUrgent) =>
        (_lastRequestMs, _isUrgent) = (untilMs, isUrgent);

    public Task AwaitStartAsync(CancellationToken cancellationToken = default) =>
        State == ContainerState.Starting ? _started.Task.WaitAsync(cancellationToken) : Task.CompletedTask;

    public async Task<ContainerExit> StopAsync(TimeSpan grace, CancellationToken cancellationToken = default)
    {
        await AwaitStartAsync(cancellationToken);
        _machine.Stop(this, (long)grace.TotalMilliseconds);
        return await Ended.WaitAsync(cancellationToken);
    }

    public bool Signal(int signal)
    {
        if (signal != Signals.Kill)
            throw new NotSupportedException($"signal {signal}");
        if (State == ContainerState.Running)
            _machine.Kill(this);
        return State == ContainerState.Running;
    }

    /// <summary>Notes that the keeper was asked to start the container.</summary>
    public void NoteStarting() => Record = Record with { State = ContainerState.Starting };

    public void NoteRunning()
    {
        Record = Record with
        {
            State = ContainerState.Running,
            StartedAtUnixMs = _machine.WallMs,
            Process = new(1, (ulong)_machine.BootMs / 10),
        };
        StartedMs = _machine.BootMs;
        _listensMs = _machine.BootMs + SimulatedProgram.ListensAfterMs(Image);
        _started.SetResult();
    }

    /// <param name="exit">The exit code and the reason.</param>
    /// <param name="lingersMs">The time for which some processes of the container continue.</param>
    public void NoteEnd(ContainerExit exit, int lingersMs = 0)
    {
        (EndedMs, _lastProcessMs) = (_machine.BootMs, _machine.BootMs + lingersMs);
        Record = Record with { State = ContainerState.Ended, Exit = exit };
        _started.TrySetResult();
        _ended.SetResult(exit);
    }
}
